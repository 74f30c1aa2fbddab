/** A stored build that imports a name which the last release exported, and this one does not. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { earlierBuild, lastRelease, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { Bench, type RunOptions } from '../cli/command-line.js';
import { serviceCluster } from '../service/releases.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const removed = 'HostJudge';

const tally = (name: string, imports: string, step: string): string =>
  bench.file(
    `${name}.mjs`,
    `import { S, service${imports} } from 'ironkeel';
export default service({ name: 'tally', init: 0, requests: {
  add: { returns: S.nat, apply: (sum) => [sum + ${step}, sum + ${step}] } } });`,
  );

const filesIn = (directory: string): readonly unknown[] =>
  readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => [name, readFileSync(join(parentPath, name)).toString('base64')]);

const withHistory = it.skipIf(whyNoBuild(lastRelease) !== undefined);

/** A stopped cluster whose active build imports the name. Its nodes start on this release. */
const stoppedCluster = async (ids: string, signal: NodeJS.Signals) => {
  const old = earlierBuild(lastRelease).bin;
  const run: { program: RunOptions['program'] } = { program: old };
  const cluster = await serviceCluster(bench, 'raft', 'test', ids, run);
  const [first, second] = [tally('first', `, ${removed}`, `(${removed} ? 1 : 0)`), tally('second', '', '1')];
  const add = async (): Promise<string> =>
    (await bench.run('client', '--config', cluster.config(second), '--timeout=60000', 'add')).stdout.trim();
  const deploy = async (module: string): Promise<void> => {
    await cluster.serve(ids, module);
    for (const id of ids) await cluster.nodes[id].printed('"event":"serviceVersion"');
  };
  const expectRefusal = async (module: string, why: string): Promise<void> => {
    const before = filesIn(cluster.data('a'));
    const { code, stderr } = await cluster.start('a', module).ended;
    expect([code, stderr]).toEqual([2, expect.stringContaining(why)]);
    expect(filesIn(cluster.data('a'))).toEqual(before);
  };
  await deploy(first);
  expect(await add()).toBe('1');
  await cluster.stop(ids, signal);
  run.program = undefined;
  return { ...cluster, first, second, add, expectRefusal };
};

withHistory('gives way only to code that replays its WAL with the same results', async () => {
  const cluster = await stoppedCluster('a', 'SIGKILL');
  await cluster.expectRefusal(cluster.first, removed);
  await cluster.expectRefusal(tally('other', '', '100'), 'when it was written');
  await cluster.serve('a', cluster.second);
  expect(await cluster.add()).toBe('2');
  await cluster.stop('a');
});
