/** A missing part is named. */
import { expect, it } from 'vitest';
import { defineSystem } from '../../src/index.js';
import { protocolOf } from '../../src/protocol/actions.js';
import { hostedCounter } from './systems.js';

const { parts } = hostedCounter();

const without = <A>(value: A, [field = '', ...rest]: readonly string[]): A => ({
  ...value,
  [field]: rest.length === 0 ? undefined : without((value as Record<string, unknown>)[field], rest),
});

const lacking = (path: string) =>
  defineSystem({ ...parts, cluster: (constants) => without(parts.cluster(constants), path.split('.')) });

it.each(['history', 'invariants', 'refinement', 'refinement.abstract', 'refinement.service.justifies'])(
  'a system without %s can be defined, but not checked',
  (path) => expect(lacking(path).simulation('host')).rejects.toThrow(`needs "${path}": `),
);

it('a spec needs "asked" only once it takes a step', async () => {
  const { model } = await lacking('refinement.service.asked').simulated();
  const { service } = model({ nodes: [], parameters: {} }).refinement;
  expect(() => service.next(service.init, null as never)).toThrow('needs "asked"');
});

it('a protocol needs an initial state, and a simulation its claims', async () => {
  expect(() => defineSystem(without(parts, ['protocol', 'init']))).toThrow('needs "protocol.init"');
  const system = defineSystem(without(parts, ['simulation', 'liveUnder']));
  await expect(system.simulation('host')).rejects.toThrow('needs "liveUnder"');
});

it('a protocol needs its table of actions', () => {
  expect(() => protocolOf('empty', () => 0, undefined as never)).toThrow('a table of actions');
});
