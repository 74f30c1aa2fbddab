/** The host obligations and differential tests that a system gets without declaring any. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { type CheckExceptions, type FaultName, simulate } from '../../../src/checks/index.js';
import { defaultDifferentialTests } from '../../../src/checks/simulator/differential/default-tests.js';
import { reliable } from '../../../src/define/transformers/index.js';
import { type Hosted, O, systemOf } from '../../../src/index.js';
import { LockHost } from '../../../systems/lock/host.js';
import * as hosted from '../../../systems/lock/refinement.js';
import { lockSimulation } from '../../../systems/lock/simulation.js';
import { lock } from '../../../systems/lock/system.js';
import { memberObligations } from '../../../systems/raft/checks/groups/conduct.js';
import { Requests } from '../../../systems/raft/host/requests.js';
import { raftSystem } from '../../../systems/raft/index.js';
import { wormlog } from '../../../systems/wormlog/index.js';
import { ChainLink } from '../../../systems/wormspace/host/link.js';
import { wormspace } from '../../../systems/wormspace/system.js';
import type { LockTypes } from '../../lock/lock.js';
import { firstFound, goodRuns, runOf } from '../../transformers/runs.js';

afterEach(() => vi.restoreAllMocks());

const { restore, ...withoutRestore } = hosted;

/** The lock without `restore` or a liveness claim, and with other parts. */
const lockWith = (
  host: Partial<Hosted<LockTypes>>,
  exceptions: CheckExceptions = {},
  parts: Partial<typeof lock.parts> = {},
) =>
  systemOf<LockTypes>({
    ...lock.parts,
    host: async () => ({ ...withoutRestore, ...host }),
    simulation: async () => ({ ...lockSimulation, claims: { ...lockSimulation.claims, liveUnder: [] }, exceptions }),
    ...parts,
  });

const waking = (lateMs: number): Partial<Hosted<LockTypes>> => ({
  createHost: (constants, me) => {
    const host = new LockHost(constants, me);
    return Object.assign(host, {
      wakeAtMs: () => LockHost.prototype.wakeAtMs.call(host) + (host.dueMs > 0 ? lateMs : 0),
    });
  },
});

describe('the default host obligations', () => {
  const traffic: readonly FaultName[] = ['stranger', 'duplicate', 'delay'];

  it('report a host that runs a timer only when a packet wakes it', async () => {
    expect(await firstFound(await lockWith(waking(Infinity)).simulated(), traffic)).toMatchObject({
      code: 'POLICY_BROKEN',
      evidence: { action: expect.stringMatching(/grant|resend/), wakeAtMs: 'Infinity' },
    });
  });

  it('accept a late timer, and a lazy one with a reason', async () => {
    await goodRuns(await lockWith(waking(500)).simulated(), 3, traffic);
    const lazyTimers = { grant: 'Clients poll.', resend: 'Clients poll.' };
    await goodRuns(await lockWith(waking(Infinity), { lazyTimers }).simulated(), 5, traffic);
  });

  const health = (quorum: number) => () => ({ quorum, owed: 0, figures: {} });
  const broken = (): never => {
    throw new Error('no health');
  };

  it.each<[string, Partial<Hosted<LockTypes>>, object]>([
    ["health that is not the protocol's", { health: health(1) }, { report: 'health.quorum', host: 1, protocol: 2 }],
    ['health that throws', { health: broken }, { message: 'Error: no health' }],
    ['a counter that is not a number', { counters: () => ({ grants: Number.NaN }) }, { counter: 'grants' }],
  ])('report %s, and leave the run unchanged', async (_, host, evidence) => {
    const { found, traceHash } = await simulate(
      await lockWith(host, {}, { health: health(2) }).simulated(),
      runOf(1, []),
    );
    expect(found).toMatchObject({ code: 'TOLD_WRONG', evidence });
    expect(traceHash).toBe((await simulate(await lockWith({}).simulated(), runOf(1, []))).traceHash);
  });

  it('report a wrong protocol version', async () => {
    const raft = await raftSystem.simulated();
    const wrong = { ...raft, definition: { ...raft.definition, activeVersion: () => 99 }, detours: undefined };
    expect(await firstFound(wrong, [], { steps: 10, nodes: 3 })).toMatchObject({
      evidence: { report: 'activeVersion' },
    });
  });
});

describe('the default differential tests', () => {
  /** No correct peer skips this many epochs. */
  const gap = 20;
  const createHost: Hosted<LockTypes>['createHost'] = (constants, me) => {
    const host = new LockHost(constants, me);
    const next: LockHost['next'] = (io) => {
      const { epoch } = host;
      LockHost.prototype.next.call(host, io);
      if (host.epoch > epoch + gap) throw new Error('too far');
    };
    return Object.assign(host, { next });
  };
  const differs = { code: 'DETOUR_DIFFERS', evidence: { reportedAs: 'HOST_THREW' } };

  it.each([
    ['with', { createHost, restore }],
    ['without', { createHost }],
  ])("report a host %s restore that fails on a faulty peer's packet", async (_, host) => {
    expect(await firstFound(await lockWith(host).simulated(), [])).toMatchObject(differs);
  });

  it('accept that host if its protocol throws too', async () => {
    const step: typeof lock.parts.protocol.step = (s, taken) => {
      const next = lock.parts.protocol.step(s, taken);
      if (O.isSome(next) && next.value.state.epoch > s.epoch + gap) throw new Error('too far');
      return next;
    };
    await goodRuns(
      await lockWith({ createHost, restore }, {}, { protocol: { ...lock.parts.protocol, step } }).simulated(),
      5,
      [],
    );
  });

  it('report a WormSpace head that orders a request before it is in sync', async () => {
    const simulated = await wormspace.simulated();
    const detours = defaultDifferentialTests(simulated.definition);
    // A peer announces an epoch whose base the head has never copied.
    const draw: typeof detours.draw = ({ state: { constants, link }, packet }) => {
      const chain = { ...link.chain, epoch: link.chain.epoch + 2, base: link.chain.epoch + 1 };
      const heartbeats = constants.nodes.map((source) => ({
        source,
        message: { tag: 'heartbeat', chain, joins: false } as const,
      }));
      return packet?.message.tag === 'request' ? [{ packets: [...heartbeats, packet] }] : [];
    };
    const system = { ...simulated, detours: { ...detours, draw } };
    const run = runOf(1, [], { steps: 500, systemOptions: { registers: 'chain' } });
    expect((await simulate(system, run)).found).toBeUndefined();
    const { order } = ChainLink.prototype;
    vi.spyOn(ChainLink.prototype, 'order').mockImplementation(function (this: ChainLink, ...request) {
      const { synced } = this.state;
      this.state.synced = this.state.chain.epoch;
      const isOrdered = order.apply(this, request);
      this.state.synced = synced;
      return isOrdered;
    });
    expect((await simulate(system, run)).found).toMatchObject({ evidence: { reportedAs: 'STEP_NOT_ENABLED' } });
  });

  it('accept a restored host that works only after its boot', async () => {
    const system = await wormlog.simulated();
    const { definition } = system;
    const unready = (host: unknown): void => {
      Object.assign(host as object, { next: () => expect.unreachable('not booted') });
    };
    await goodRuns({ ...system, detours: defaultDifferentialTests({ ...definition, restore: unready }) }, 1, [], {
      steps: 30,
    });
  });

  it('apply inside a transformer, unless the inner system states an exception', async () => {
    expect(await firstFound(await reliable(lockWith({ createHost, restore })).simulated(), [])).toMatchObject(differs);
    const excepted = lockWith({ createHost, restore }, { differentialTests: 'Peers are trusted.' });
    const { checks } = await simulate(await reliable(excepted).simulated(), runOf(1, []));
    expect(checks).toEqual({ fullComparison: true, provedModules: true });
  });
});

it.each<[object, string]>([
  [{ discards: { grant: ' ' } }, '"grant" has no reason'],
  [{ differentialTests: true }, '"differentialTests" has no reason'],
  [{ lazyTimers: { tick: 'Why not.' } }, 'there is no action "tick"'],
  [{ detours: 'Why not.' }, 'there is no check "detours"'],
])('the exceptions %j are refused', async (exceptions, message) => {
  await expect(lockWith({}, exceptions).simulated()).rejects.toThrow(message);
});

describe("the obligations behind Raft's exceptions", () => {
  it('report a replica that drops a new request', async () => {
    vi.spyOn(Requests.prototype, 'offer').mockReturnValue(false);
    expect((await firstFound(await raftSystem.simulated(), []))?.rule).toContain('drops only retries');
  });

  it("report a group's member that drops a packet without referring its client", () => {
    const verdictOn = (...steps: readonly [string, string][]) =>
      memberObligations()({
        transitions: steps.map(([tag, source]) => ({ step: { tag, packet: { source } } })),
        state: { raft: { lead: null } },
      } as never);
    expect(verdictOn(['admit', 'a'], ['drop', 'a'])).toMatchObject({ _tag: 'Right' });
    expect(verdictOn(['admit', 'a'], ['drop', 'b'])).toMatchObject({ left: { code: 'POLICY_BROKEN' } });
  });
});
