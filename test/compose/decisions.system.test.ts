/** A wrapper keeps the decision rules of its inner systems, or its report says that it does not. */
import { afterEach, expect, it, vi } from 'vitest';
import { seqNum } from '../../src/define/transformers/index.js';
import { simulate, stack, systemOf } from '../../src/index.js';
import { lock } from '../../systems/lock/system.js';
import { raftSystem } from '../../systems/raft/system.js';
import { cellsWith, votingWith } from '../layers/cells.js';
import { runOf } from '../transformers/runs.js';

const rule = 'no step is allowed';
const decisions = {
  journal: () => () => undefined,
  rules: [{ name: rule, source: 'this test', brokenBy: () => ({}) }],
  modes: [],
};

const forbidding = <S extends { simulated(): Promise<object> }>(system: S): S => {
  const own = system.simulated();
  vi.spyOn<{ simulated(): Promise<object> }, 'simulated'>(system, 'simulated').mockImplementation(async () => ({
    ...(await own),
    decisions,
  }));
  return system;
};

afterEach(() => void vi.restoreAllMocks());

const run = runOf(1, [], { steps: 60 });

it('a transformer reports a broken rule', async () => {
  const system = await seqNum(forbidding(systemOf(lock.parts))).simulated();
  expect((await simulate(system, run)).found).toMatchObject({ code: 'DECISION_UNJUSTIFIED', rule });
});

it.each([
  ['upper', () => stack(forbidding(votingWith()), cellsWith({}))],
  ['lower', () => stack(votingWith(), forbidding(cellsWith({})))],
])('a stack reports a broken rule of its %s layer', async (_, stacked) => {
  expect((await simulate(await stacked().simulated(), run)).found).toMatchObject({ rule });
});

it('Raft keeps its rules under a transformer, and the report lists what is lost', async () => {
  const options = runOf(1, ['duplicate'], { nodes: 3, systemOptions: { app: 'counter', changes: false } });
  expect(await simulate(await seqNum(raftSystem).simulated(), options)).toMatchObject({
    found: undefined,
    checked: { 'decision rules': true, 'temporary modes': false, 'decision probes': false },
  });
});
