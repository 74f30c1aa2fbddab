/** The episode search finds deep mistakes, and uses only the faults that a system claims to tolerate. */
import { describe, expect, it } from 'vitest';
import { readCounterexample, writeCounterexample } from '../../../src/checks/counterexamples/counterexample.js';
import { counterexampleOf } from '../../../src/checks/episodes/finding.js';
import { searchEpisodes, whyNoEpisodes } from '../../../src/checks/episodes/search.js';
import type { SimulatedSystem } from '../../../src/checks/simulator/simulated-system.js';
import { suiteOf } from '../../../src/checks/suite/suite.js';
import { handlers } from '../../../src/define/transformers/index.js';
import { messagesOf, S, type SystemTypes, service } from '../../../src/index.js';
import { networks } from '../../../src/protocol/network.js';
import { ironrsm } from '../../../systems/ironrsm/index.js';
import { sized } from '../../campaign-size.js';
import { hostedCounter } from '../../service/systems.js';
import { must } from '../../upgrade/fixtures.js';
import { type Mistake, mistakes, smallRaft } from './small-raft.js';

const search = async <T extends SystemTypes>(
  system: { simulated(): Promise<SimulatedSystem<T>> },
  behaviorsMax = 60,
  seed = 1,
) =>
  searchEpisodes(await system.simulated(), {
    seed,
    stepMsMax: 120_000,
    goesOn: ({ behaviors }) => behaviors < behaviorsMax,
  });

describe('a small Raft', () => {
  it('passes', async () => {
    const { counts, finding } = await search(smallRaft(), sized(60, 10_000));
    expect([finding?.found, counts.unconfirmed]).toEqual([undefined, 0]);
    expect(counts.replies).toBeGreaterThan(100);
  });

  it.each(sized<readonly Mistake[]>(['elects the longest log', 'counts an old vote'], mistakes))(
    'fails if it %s',
    async (mistake) => expect((await search(smallRaft(mistake), 10_000)).finding).toBeDefined(),
  );

  it('with stale reads gives a short counterexample, which passes after the fix', async () => {
    const system = smallRaft('reads without a quorum');
    const { finding } = await search(system, 2000);
    if (finding === undefined) throw new Error('nothing was found');
    expect((await search(system, 12, finding.seed)).finding?.found).toEqual(finding.found);
    const made = counterexampleOf(finding, system.parts.plain, { stepsMax: 2000, msMax: 1, nowMs: () => 0 });
    expect(made.kept.steps).toBeLessThan(made.recorded.steps / 2);
    const file = must(readCounterexample(JSON.parse(writeCounterexample(made.counterexample))));
    expect(must(await (await system.counterexamples()).replay(file))).toMatchObject({
      same: true,
      found: { check: 'LIN' },
    });
    expect(must(await (await smallRaft().counterexamples()).replay(file)).found).toBeUndefined();
  });

  it('with a mistake fails its refinement suite', async () => {
    const { cases } = suiteOf(await smallRaft('truncates on a late append').simulated());
    expect(cases.find(({ name }) => name.includes('episodes'))?.run).toThrow(/in the episodes of seed \d+/);
  });
});

const api = service({ name: 'pings', init: 0, linearizable: false, requests: { go: { apply: (n) => [n + 1, 'ok'] } } });

interface Notes {
  readonly sent: number;
  readonly received: readonly number[];
  readonly boots: number;
  readonly requests: readonly string[];
  readonly lagMs: number;
}

/** Two nodes that number their pings, and note all that happens to them. */
const pings = (holds: (a: Notes, b: Notes) => boolean, claims: object, echoes = 0) =>
  handlers({
    name: 'pings',
    nodes: [2, 2],
    api,
    messages: messagesOf({ ping: { n: S.nat, sentMs: S.nat } }),
    init: (): Notes => ({ sent: 0, received: [], boots: 0, requests: [], lagMs: 0 }),
    onStart: (s, { setTimeout }) => {
      setTimeout(10_000);
      return { ...s, boots: s.boots + 1 };
    },
    onInput: (s, _, { client, seqno }) => ({ ...s, requests: [...s.requests, `${client} ${seqno}`] }),
    onTimeout: (s, { broadcast, setTimeout, nowMs }) => {
      broadcast({ tag: 'ping', n: s.sent, sentMs: nowMs });
      setTimeout(10_000);
      return { ...s, sent: s.sent + 1 };
    },
    onMessage: (s, ping, _, { broadcast, nowMs }) => {
      for (let i = 0; i < echoes; i++) broadcast(ping);
      return echoes > 0
        ? s
        : { ...s, received: [...s.received, ping.n], lagMs: Math.max(s.lagMs, ping.sentMs - nowMs) };
    },
    invariants: { assumed: (nodes) => holds(...([...nodes.values()] as [Notes, Notes])) },
    liveUnder: [],
    ...claims,
  });

it.each<[string, (a: Notes, b: Notes) => boolean, object]>([
  ['order', ({ received }) => received.every((n, i) => n === i), { safeUnder: ['ordered'] }],
  ['single delivery', ({ received }) => new Set(received).size === received.length, { safeUnder: ['flaky'] }],
  ['no restart', ({ boots }) => boots <= 1, { safeUnder: ['repeating'] }],
  ['even clocks', ({ lagMs }) => lagMs <= 10_001, { clocks: { driftMax: 0 } }],
  ['pinned writes', (a, b) => !a.requests.some((id) => b.requests.includes(id)), { sendTo: 'one node' }],
])('a protocol that relies on %s passes only if it says so', async (_, holds, claims) => {
  expect(await search(pings(holds, claims))).toEqual({ counts: expect.objectContaining({ unconfirmed: 0 }) });
  const { finding } = await search(pings(holds, { safeUnder: networks, sendTo: 'any node' }), 500);
  expect(finding?.found.rule).toBe('assumed');
});

it('a step that the spec does not allow is found', async () => {
  const system = await hostedCounter().simulated();
  const model: typeof system.model = (constants) => {
    const { refinement, ...rest } = system.model(constants);
    return { ...rest, refinement: { ...refinement, steps: (_, { host }) => (host ? [null as never] : []) } };
  };
  const { finding } = await search({ simulated: async () => ({ ...system, model }) });
  expect(finding?.found.code).toBe('SPEC_STEP_REFUSED');
});

it('a protocol that sends for ever is cut short', async () => {
  const { counts, finding } = await search(
    pings(() => true, {}, 3),
    3,
  );
  expect([finding, counts.cutShort > 0]).toEqual([undefined, true]);
});

it('a system with sessions is left to the simulator', async () => {
  expect(whyNoEpisodes(await ironrsm.simulated())).toContain('clients of its own');
});
