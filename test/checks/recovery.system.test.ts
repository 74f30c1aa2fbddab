/** A system with `recovery` loses disks in the episode search and in the simulator, within its declared bound. */
import { describe, expect, it } from 'vitest';
import { electionMonitor } from '../../examples/election/monitor.js';
import { election } from '../../examples/election/system.js';
import { type Node, parts, recovery, watermark } from '../../examples/watermark.js';
import { readCounterexample, writeCounterexample } from '../../src/checks/counterexamples/counterexample.js';
import { protocolOnly } from '../../src/checks/counterexamples/protocol-only.js';
import { execute } from '../../src/checks/counterexamples/scheduled-run.js';
import { counterexampleOf } from '../../src/checks/episodes/finding.js';
import { searchEpisodes } from '../../src/checks/episodes/search.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { handlers } from '../../src/define/transformers/index.js';
import type { ActionRecord, Host, StepIo } from '../../src/host/index.js';
import { defineSystem, type EndPoint, messagesOf } from '../../src/index.js';
import { Random } from '../../src/platform/random.js';
import { actionsOf, protocolOf } from '../../src/protocol/index.js';
import { must } from '../upgrade/fixtures.js';

const variant = (changes: object): typeof watermark => handlers({ ...parts, ...changes });
const { nodesMax: _, ...unbounded } = recovery;

const atMostOne = {
  'one node recovers': (nodes: ReadonlyMap<EndPoint, Node>) =>
    [...nodes.values()].filter(recovery.isRecovering).length < 2,
};
const ofFive = { nodes: [5, 5], invariants: atMostOne };

const endingAfter =
  (reports: number): typeof parts.onMessage =>
  (node, ...rest) => {
    const next = parts.onMessage(node, ...rest);
    return next?.reporters?.length === reports ? { ...next, reporters: null } : next;
  };

const hasty = variant({ onMessage: endingAfter(1) });

/** A node that lost its disk ignores every report. */
const ignoringReports: typeof parts.onMessage = (node, ...rest) =>
  node.reporters ? undefined : parts.onMessage(node, ...rest);
const deaf = variant({ onMessage: ignoringReports });

/** Ends its recovery in its next step, and ignores all packets. */
class AmnesiacHost implements Host<{ tag: 'none' }, ActionRecord> {
  isNew = false;

  next(io: StepIo<{ tag: 'none' }, ActionRecord>): void {
    const packets = io.receiveAll(8);
    io.clock();
    for (const index of packets.keys()) io.record({ action: 'ignore', index });
    if (!this.isNew) return;
    this.isNew = false;
    io.record({ action: 'recover' });
    io.touch('isNew');
  }

  wakeAtMs(): number {
    return this.isNew ? 0 : Infinity;
  }
}

const search = async (system: typeof watermark, behaviorsMax: number) =>
  searchEpisodes(await system.simulated(), {
    seed: 1,
    stepMsMax: 120_000,
    goesOn: ({ behaviors }) => behaviors < behaviorsMax,
  });

describe('the episode search', () => {
  it('wipes disks of a correct protocol, and never more than nodesMax at once', async () => {
    const { counts, finding } = await search(variant(ofFive), 200);
    expect([finding?.found, counts.unconfirmed, counts.wipes > 100]).toEqual([undefined, 0, true]);
  });

  it('lets a minority recover at once by default', async () => {
    const { finding } = await search(variant({ ...ofFive, recovery: unbounded }), 200);
    expect(finding?.found.rule).toBe('one node recovers');
  });

  it('counts crashed and recovering nodes together', async () => {
    const withoutClients = { api: undefined, onInput: undefined, liveUnder: ['crash'] };
    const system = variant({ ...withoutClients, nodes: [5, 5], recovery: unbounded, onMessage: endingAfter(3) });
    const { counts, finding } = await search(system, 400);
    expect([finding?.found, counts.wipes > 100]).toEqual([undefined, true]);
  });

  it('finds a recovery that loses data, and shrinks it to a schedule that passes after the fix', async () => {
    const { finding } = await search(hasty, 3000);
    if (finding === undefined) throw new Error('nothing was found');
    const made = counterexampleOf(finding, hasty.parts.plain, { stepsMax: 20_000, msMax: 1, nowMs: () => 0 });
    const file = must(readCounterexample(JSON.parse(writeCounterexample(made.counterexample))));
    expect(file.schedule?.some(({ life }) => life !== undefined)).toBe(true);
    expect(must(await (await hasty.counterexamples()).replay(file))).toMatchObject({
      same: true,
      found: { check: 'LIN' },
    });
    expect(must(await (await watermark.counterexamples()).replay(file)).found).toBeUndefined();
  });

  it('finds a recovery that never ends', async () => {
    const { finding } = await search(deaf, 200);
    expect(finding?.found.evidence.waitingFor).toContainEqual(expect.stringMatching(/to recover its state$/));
  });
});

it('a schedule skips a loss that exceeds nodesMax, so shrinking cannot introduce one', async () => {
  const system = await variant(ofFive).simulated();
  const cluster = system.draw(new Random(1), { nodes: 5 });
  const schedule = cluster.hosts.map((node, id) => ({ id, node, timeMs: 0, receives: [], life: id + 1 }));
  const { found, happened } = execute(protocolOnly(system, [], false), cluster, schedule);
  expect([found, happened.length]).toEqual([undefined, 1]);
});

describe('the simulator', () => {
  const run = async (system: typeof watermark, fault: 'forget' | 'rollback') =>
    simulate(await system.simulated(), {
      seed: 1,
      steps: 1000,
      nodes: undefined,
      faults: [fault],
      strengths: { [fault]: 1 },
    });

  it('requires progress of a correct protocol after lost disks', async () => {
    const { found, faultsFired, checked } = await run(watermark, 'forget');
    expect([found, faultsFired.forget > 1, checked?.liveness]).toEqual([undefined, true, true]);
  });

  it.each(['forget', 'rollback'] as const)('keeps the fault %s within nodesMax', async (fault) => {
    const stuck = { ...ofFive, onMessage: ignoringReports, liveUnder: [] };
    const { found, faultsFired } = await run(variant(stuck), fault);
    expect([found, faultsFired[fault] > 0]).toEqual([undefined, true]);
    expect((await run(variant({ ...stuck, recovery: unbounded }), fault)).found?.rule).toBe('one node recovers');
  });

  it('finds a recovery that never ends', async () => {
    expect((await run(deaf, 'forget')).found?.evidence.waitingFor).toEqual([
      expect.stringMatching(/to recover its state$/),
    ]);
  });
});

describe('host code', () => {
  const { at } = actionsOf<{ me: EndPoint; nodes: readonly EndPoint[]; isNew: boolean }, { tag: 'none' }>();
  const hosted = (isRecovering?: (host: { isNew: boolean }) => boolean) =>
    defineSystem({
      nodes: [3, 3],
      fixed: ['me', 'nodes'],
      schema: messagesOf({ none: {} }),
      protocol: protocolOf(
        'amnesiac',
        ({ nodes }: { nodes: readonly EndPoint[] }, me) => ({ me, nodes, isNew: false }),
        {
          recover: at(
            ({ isNew }) => (isNew ? 0 : Infinity),
            (s) => ({ state: { ...s, isNew: false }, sends: [] }),
          ),
        },
      ),
      recovery: { start: (initial) => ({ ...initial, isNew: true }), isRecovering: ({ isNew }) => isNew },
      host: async () => ({ createHost: () => new AmnesiacHost(), ...(isRecovering && { isRecovering }) }),
    });
  const run = async (system: ReturnType<typeof hosted>) =>
    simulate(await system.simulated(), {
      seed: 1,
      steps: 100,
      nodes: 3,
      faults: ['forget', 'stranger'],
      strengths: { forget: 1, stranger: 1 },
    });

  it('resumes in the first state of a recovery', async () => {
    const { found, faultsFired } = await run(hosted());
    expect([found, faultsFired.forget > 0]).toEqual([undefined, true]);
  });

  it('must agree with the protocol on whether it is recovering', async () => {
    expect((await run(hosted(() => true))).found?.code).toBe('TOLD_WRONG');
  });
});

describe('the declaration', () => {
  it.each([
    ['needs the functions start', { recovery: { isRecovering: recovery.isRecovering } }],
    ['has no field "max"', { recovery: { ...recovery, max: 1 } }],
    ['nodesMax of "recovery" must be a whole number from 1, but is 0', { recovery: { ...recovery, nodesMax: 0 } }],
    ['must return a state for which isRecovering is true', { recovery: { ...recovery, start: (node: Node) => node } }],
    ['must be false for the initial state', { recovery: { ...recovery, isRecovering: () => true } }],
    ['needs three or more nodes', { nodes: [2, 2] }],
  ])('is refused: %s', (message, changes) => expect(() => variant(changes)).toThrow(message));

  it('needs a monitor that tells incarnations apart', () => {
    const forgetful = { ...election.parts, recovery: { start: (state: never) => state, isRecovering: () => true } };
    expect(() => defineSystem(forgetful as never)).toThrow('gives all incarnations of a node one name');
    const monitor = { ...electionMonitor, node: (me: string, life: number) => `${me}/${life}` };
    expect(defineSystem({ ...forgetful, monitor } as never).capabilities.rejoin).toBe(true);
  });
});
