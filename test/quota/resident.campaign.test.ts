/** A full store stays within a container of 512 MiB, whatever its clients make it hold. */
import { it } from 'vitest';
import { pressures } from './pressure.js';
import { asUnderParentLimit, expectWithin512MiB } from './resident.js';

const kinds = Object.keys(pressures) as (keyof typeof pressures)[];

it.runIf(process.platform === 'linux').for([
  { system: 'raft', nodes: 3, seed: 5 },
  { system: 'ironkv', nodes: 2, seed: 6 },
  { system: 'ironrsm', nodes: 1, seed: 7, execArgv: asUnderParentLimit(2 ** 29) },
] as const)('$system on $nodes nodes stays below 512 MiB with seed $seed', async (mix, { annotate }) => {
  await annotate(`peak: ${await expectWithin512MiB({ ...mix, isFull: true, kinds })} MiB`);
});
