/** A declared bound on clock drift lets the checkers tell a correct lease from a wrong one. */
import { describe, expect, it } from 'vitest';
import { counterexamplesOf } from '../../src/checks/counterexamples/counterexamples.js';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { safeFaults } from '../../src/checks/simulator/faults/faults-of-network.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { handlers, seqNum } from '../../src/define/transformers/index.js';
import { E, messagesOf, S } from '../../src/index.js';
import { sized } from '../campaign-size.js';
import { firstFound, goodRuns, runOf } from '../transformers/runs.js';

const leaseMs = 100;

/** The first node lends a resource to the second, and takes it back after the lease and a 10% margin. */
const lease = (driftMax: number | undefined, countsFrom: 'request' | 'grant' = 'request') =>
  handlers({
    name: 'lease',
    nodes: [2, 2],
    ...(driftMax !== undefined && { clocks: { driftMax } }),
    messages: messagesOf({ ask: { sentMs: S.nat }, grant: { sentMs: S.nat }, expired: { sentMs: S.nat } }),
    init: () => ({ sentMs: 0, untilMs: 0, overlapped: false }),
    onStart: (state, { me, nodes, setTimeout }) => {
      if (me === nodes[1]) setTimeout(1);
      return state;
    },
    onTimeout: (state, { me, nodes, nowMs, broadcast, setTimeout }) => {
      broadcast(me === nodes[0] ? { tag: 'expired', sentMs: state.sentMs } : { tag: 'ask', sentMs: nowMs });
      if (me === nodes[1]) setTimeout(3 * leaseMs);
      return state;
    },
    onMessage: (state, { tag, sentMs }, source, { nowMs, send, setTimeout }) => {
      if (tag === 'expired') return { ...state, overlapped: sentMs === state.sentMs && nowMs < state.untilMs };
      if (tag === 'grant') return { ...state, sentMs, untilMs: (countsFrom === 'request' ? sentMs : nowMs) + leaseMs };
      send(source, { tag: 'grant', sentMs });
      setTimeout(leaseMs + 10);
      return { ...state, sentMs };
    },
    invariants: {
      'a lease ends first for its holder': (nodes) => [...nodes.values()].every((node) => !node.overlapped),
    },
  });

const short = { steps: 100 };
const overlap = { rule: 'a lease ends first for its holder' };

describe('a lease', () => {
  it.each(['light', 'full'] as const)('passes %s runs only if its margin covers the drift', async (tier) => {
    const system = await lease(0.05).simulated();
    const faults = safeFaults(system.claims, faultNames);
    await goodRuns(system, sized(5, 200), faults, { ...short, tier });
    for (const wrong of [lease(0.25), lease(0.05, 'grant')])
      expect(await firstFound(await wrong.simulated(), faults, { ...short, tier })).toMatchObject(overlap);
  });

  it('fails without a bound', async () => {
    expect(await firstFound(await lease(undefined).simulated(), ['skew'], short)).toMatchObject(overlap);
  });

  it('has a counterexample that passes once the bug is fixed', async () => {
    const wrong = await lease(0.05, 'grant').simulated();
    let run = runOf(1, ['delay'], short);
    while (run.seed < 20 && (await simulate(wrong, run)).found === undefined) run = { ...run, seed: run.seed + 1 };
    const shrink = { stepsMax: 20_000, msMax: Infinity, nowMs: () => 0 };
    const made = await counterexamplesOf(wrong).make(run, { shrink, plant: undefined });
    if (E.isLeft(made)) throw new Error(made.left);
    const replayed = await counterexamplesOf(await lease(0.05).simulated()).replay(made.right.counterexample);
    expect(replayed).toMatchObject({ right: { found: undefined } });
  });

  it('keeps its bound in a wrapper', async () => {
    expect((await seqNum(lease(0.05)).simulated()).claims.clocks).toEqual({ driftMax: 0.05 });
  });

  it.each([5, -1, Number.NaN])('cannot have the bound %d', (driftMax) => {
    expect(() => lease(driftMax)).toThrow('write clocks: { driftMax: 0.01 }');
  });
});
