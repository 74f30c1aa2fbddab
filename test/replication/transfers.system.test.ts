/** State transfers finish on every engine, with the default timeouts and with all sizes scaled down. */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { DecisionJudge, type Decisions } from '../../src/checks/simulator/checkers/decisions.js';
import { alterationsOf, partsOf } from '../../src/checks/suite/parts.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { type Check, E, type EndPoint, type HostTypes } from '../../src/index.js';
import { ComponentComparison } from '../../src/refinement/host/component-comparison.js';
import type { Transition } from '../../src/refinement/host/transition.js';
import type { ServiceRoles } from '../../src/replication/host/service-host.js';
import type { ServiceReplica } from '../../src/replication/protocol/state.js';
import { firstLimits } from '../../src/replication/shared/configuration.js';
import { defaultServiceParameters, sessionsCodec } from '../../src/replication/shared/index.js';
import { hasLongReply, sessionParts, sliceOfParts } from '../../src/replication/shared/session-parts.js';
import { Snapshots } from '../../systems/raft/host/snapshots.js';
import type { WithRaft } from '../../systems/raft/protocol/core.js';
import { campaignOnly } from '../campaign-size.js';
import type { AnySystem } from '../upgrade/behavior.js';
import { judgedCluster, replicas, roundMs } from './judged-cluster.js';

const keys = 200;

/** A cluster in which one replica has just begun to receive a state of one piece for each key. */
const transferring = async (engine: string, parameters = {}, version?: number) => {
  const cluster = await judgedCluster(engine, { pieceBytesMax: 2048, retainBytesMax: 8192, ...parameters }, version);
  const { stopped, sent, run, ask, health } = cluster;
  const leader = health(replicas[0] as EndPoint)?.leader?.address as EndPoint;
  const receiver = replicas.findLast((address) => address !== leader) as EndPoint;
  const put = (i: number, bytes = 1900): void =>
    ask({ tag: 'set', key: Buffer.from(`k${i}`), value: new Uint8Array(bytes), when: 'always' });
  const pieces = () => sent.filter(({ message }) => /^(statePiece|piece)$/.test(message.tag));
  /** Returns the rounds that it took. */
  const until = (holds: () => boolean, each?: () => void): number => {
    for (let round = 0; round < 400; round++) {
      if (holds()) return round;
      each?.();
      run();
    }
    throw new Error(`no end after ${pieces().length} pieces`);
  };
  stopped.add(receiver);
  run(2000);
  for (let i = 0; i < keys; i++) put(i);
  until(() => health(leader)?.size?.value === keys);
  // A long cached reply, which the head of the state refers to.
  ask({ tag: 'get', key: Buffer.from('k0') });
  run(2000);
  stopped.clear();
  until(() => pieces().length > 40);
  const sender = pieces().at(-1)?.source as EndPoint;
  const hasKeys = (count: number) => (): boolean => health(receiver)?.size?.value === count;
  return { ...cluster, sender, receiver, put, pieces, until, hasKeys };
};

describe.each(['ironrsm', 'raft', ...campaignOnly('wormpaxos')])('a state transfer of %s', (engine) => {
  it('keeps several pieces in flight, and retains the writes that arrive meanwhile', async () => {
    const { until, hasKeys, put, run, pieces } = await transferring(engine);
    for (let i = 0; i < 30; i++, run()) put(keys + i);
    expect(until(hasKeys(keys + 30))).toBeLessThan(keys / 2);
    expect(pieces().length).toBeLessThan(keys + 20);
  });

  it('sends one piece at a time under protocol version 4, so that release 0.4.0 can replay the WAL', async () => {
    const { sent, pieces } = await transferring(engine, {}, 4);
    const requests = sent.filter(({ message }) => /^(stateRequest|pull)$/.test(message.tag));
    const named = (message: object): string => JSON.stringify('at' in message && message.at);
    const asked = new Set(requests.map(({ message }) => named(message)));
    expect(
      pieces()
        .slice(-20)
        .filter(({ message }) => !asked.has(named(message))),
    ).toEqual([]);
  });

  it('resumes after its receiver has paused for five seconds', async () => {
    const { until, hasKeys, stopped, receiver, run, pieces } = await transferring(engine);
    stopped.add(receiver);
    run(5000);
    stopped.clear();
    until(hasKeys(keys));
    expect(pieces().length).toBeLessThan(keys + 30);
  });

  it('reports its progress, and that writes outrun it', async () => {
    const { until, put, health, sender, receiver } = await transferring(engine);
    expect(health(sender)?.transfers).toMatchObject([{ to: receiver, isOutrun: false }]);
    expect(health(sender)?.transfers?.[0]?.doneBytes).toBeGreaterThan(30 * 1900);
    until(
      () => health(sender)?.transfers?.[0]?.isOutrun === true,
      () => put(0, 30_000),
    );
  });

  it('is released if its receiver stays silent', async () => {
    const { stopped, receiver, sender, run, isTransferring } = await transferring(engine);
    expect(isTransferring(sender)).toBe(true);
    stopped.add(receiver);
    run(20_000);
    expect(isTransferring(sender)).toBe(false);
  });

  it('holds a bounded log for a receiver that repeats its requests without end', async () => {
    const { stopped, receiver, sender, sent, deliver, run, put, nodes } = await transferring(engine);
    stopped.add(receiver);
    const requests = sent.filter(
      ({ source, message }) => source === receiver && /^(stateRequest|pull)$/.test(message.tag),
    );
    let logBytesMax = 0;
    for (let i = 0; i < 25; i++) {
      for (const request of requests.slice(3)) deliver(request);
      put(0, 12_000);
      run(600);
      const state = nodes[replicas.indexOf(sender)]?.judge.state as ServiceReplica &
        Partial<WithRaft & { upper: ServiceReplica }>;
      logBytesMax = Math.max(logBytesMax, state.raft?.log.bytes ?? (state.upper ?? state).executor.logBytes);
    }
    expect(logBytesMax).toBeGreaterThan(8192);
    expect(logBytesMax).toBeLessThan(100_000);
  });

  it('has no part that the judge leaves uncompared', async () => {
    const { nodes, definition } = await transferring(engine);
    const { components, trace } = definition.refinement;
    const seen = new Set<string>();
    for (const { host, judge } of nodes)
      for (const { path, value, put } of partsOf(trace.strip(judge.state))) {
        if (!/(in|out)bound/.test(path) || seen.has(path)) continue;
        seen.add(path);
        for (const [change, altered] of alterationsOf(value)) {
          const compare = () =>
            new ComponentComparison(components).full(host, trace.restore(judge.state, put(altered)));
          expect(E.isLeft(E.chain((check: Check) => check)(E.tryCatch(compare, String))), `${path}: ${change}`).toBe(
            true,
          );
        }
      }
    for (const part of engine === 'raft' ? ['tail'] : ['tail', 'stream.sentBytes', 'inbound.offset'])
      expect([...seen].join()).toContain(part);
  });

  it('moves to another sender within seconds', async () => {
    const { until, hasKeys, stopped, sender, pieces } = await transferring(engine);
    stopped.add(sender);
    expect(roundMs * until(() => pieces().at(-1)?.source !== sender)).toBeLessThan(7000);
    until(hasKeys(keys));
  });
});

it('Raft retains the log for a receiver that takes a minute to install its snapshot', async () => {
  const { until, hasKeys, stopped, receiver, sent, run, put, pieces } = await transferring('raft');
  until(() => pieces().at(-1)?.message.next === null);
  // The last pieces wait in its inbox.
  stopped.add(receiver);
  for (let i = 0; i < 30; i++, run(2000)) put(keys + i);
  stopped.clear();
  until(hasKeys(keys + 30));
  expect(new Set(sent.flatMap(({ message }) => (message.tag === 'snapshot' ? [message.index] : []))).size).toBe(1);
});

describe('a sender that never releases a stalled transfer is reported', () => {
  type Step = Transition<HostTypes>;

  /** The verdict of the engine's modes on a sender whose receiver is silent for 45 seconds. */
  const overdue = async (
    engine: string,
    spoil = (step: Step) => step,
    isPatient = false,
  ): Promise<string | undefined> => {
    const { stopped, receiver, sender, run, transitions } = await transferring(
      engine,
      engine === 'ironrsm' ? { viewTimeoutMsMax: 500 } : {},
    );
    const simulated = await ((await systemNamed(engine)) as AnySystem).simulated();
    const { journal, modes } = simulated.decisions as Decisions<HostTypes>;
    const ofTransfers = modes.filter(({ name }) => /snapshot|supplier/.test(name));
    const judge = new DecisionJudge({ journal, rules: [], modes: ofTransfers });
    stopped.add(receiver);
    if (isPatient) {
      const awaited = vi.spyOn(Snapshots.prototype, 'awaited', 'get').mockReturnValue([receiver]);
      onTestFinished(() => awaited.mockRestore());
    }
    run(45_000);
    const checks = transitions.filter(({ host }) => host === sender).map((step) => judge.observe(spoil(step)));
    return checks.find(E.isLeft)?.left.rule;
  };

  it('in Raft, whose protocol lets a host wait forever', async () => {
    expect(await overdue('raft')).toBeUndefined();
    expect(await overdue('raft', undefined, true)).toContain('waits only a bounded time');
  });

  it('in IronRSM', async () => {
    let kept: ServiceReplica['transfer'] | undefined;
    const leaking = (step: Step): Step => {
      const after = step.after as ServiceReplica;
      if (after.transfer.outbound.size > 0) kept = after.transfer;
      return { ...step, after: { ...after, transfer: kept ?? after.transfer } };
    };
    expect(await overdue('ironrsm')).toBeUndefined();
    expect(await overdue('ironrsm', leaking)).toContain('a stream that has stalled');
  });
});

it('IronRSM leaves a view whose leader is still receiving the state', async () => {
  const { until, put, toAll, health, sendingTo, stopped, sender, receiver } = await transferring('ironrsm');
  sendingTo.set(sender, receiver);
  stopped.add(receiver);
  const view = { seqno: 9, proposer: replicas.indexOf(receiver) };
  toAll(receiver, { tag: 'heartbeat', view, suspicious: false, opsComplete: 0 });
  until(() => health(sender)?.leader?.address === receiver);
  put(keys);
  expect(roundMs * until(() => health(sender)?.size?.value === keys + 1)).toBeLessThan(4000);
});

it('IronRSM admits a new incarnation only once it has caught up', async () => {
  const { deliver, run, health, stopped } = await judgedCluster('ironrsm', {});
  const [target, , source] = replicas as [EndPoint, EndPoint, EndPoint];
  stopped.add(source);
  const configurationAfter = (fields: object): number | undefined => {
    const message = { tag: 'join', configuration: 1, life: 7, ...fields };
    deliver({ source, target, message });
    run(500);
    return health(target)?.configuration;
  };
  expect([{ isBehind: true }, {}, { isBehind: false }].map(configurationAfter)).toEqual([1, 1, 2]);
});

it.each(['ironrsm', 'raft'])('%s holds a long reply once, also after a transfer', async (engine) => {
  const { nodes, until, hasKeys } = await transferring(engine);
  until(hasKeys(keys));
  for (const { host, judge } of nodes) {
    const ofHost = [...(host as unknown as ServiceRoles).executor.sessions.done.values()].find(hasLongReply);
    const ofJudge = [...(judge.state as ServiceReplica).executor.machine.sessions.done.values()].find(hasLongReply);
    expect(ofHost?.reply ?? 'none').toBe(ofJudge?.reply);
  }
});

it.each([3, 20, 70_000])('the parts of sessions with %i replies have the bytes of their codec', (count) => {
  const lengths = [1025, 65_536, 1024, 65_535, 0];
  const replies = lengths.map((length) => new Uint8Array(length).fill(7));
  const done = Array.from({ length: count }, (_, i) => ({
    session: i,
    seqno: 300,
    digest: 2 ** 50,
    reply: replies[i] ?? null,
  }));
  const limits = firstLimits(defaultServiceParameters);
  const membership = { configuration: 1, since: 0, members: [], awaited: null, former: [], limits, version: 5 };
  const record = { time: 1, uses: 2, nextSession: 3, sessions: [], done, first: 0, ended: [], membership };
  const [whole, parts] = [sessionsCodec.encode(record), sessionParts(record)];
  expect(parts.tail?.includes(replies[1] as Uint8Array)).toBe(true);
  for (const [from, length] of [
    [0, whole.length],
    [5, 2000],
    [whole.length - 3, 2],
    [whole.length - 3, 9],
  ] as const) {
    const { bytes, hasMore } = sliceOfParts(parts, from, length);
    expect([Buffer.compare(bytes, whole.subarray(from, from + length)), hasMore]).toEqual([
      0,
      from + length < whole.length,
    ]);
  }
});
