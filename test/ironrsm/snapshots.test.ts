/** What a new cluster begins with, from snapshots of replicas that were not all alike. */
import { describe, expect, it } from 'vitest';
import type { NodeThen } from '../../src/node/storage/snapshot-parts.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { applications } from '../../src/replication/applications.js';
import { batchIn, ran } from '../../src/replication/protocol/machine.js';
import type { AnyApplication } from '../../src/replication/shared/application.js';
import { E } from '../../src/spec/prelude.js';
import { initReplica, type Replica, type Vote } from '../../systems/ironrsm/protocol/protocol.js';
import { ironrsmSnapshots } from '../../systems/ironrsm/refinement/snapshots.js';
import { defaultParameters } from '../../systems/ironrsm/shared/configuration.js';
import { batchCodec, digestOf, joined, type Request } from '../../systems/ironrsm/shared/messages.js';
import { clientAt, replicaAt } from './recorder.js';

const replicas = [0, 1, 2].map(replicaAt);
const configuration = { replicas, app: applications.counter as AnyApplication, parameters: defaultParameters };
const was = {
  nodes: replicas.map((address, i) => ({ id: 'abc'[i] as string, address })),
  application: 'counter',
  parameters: {},
};
const client = clientAt(0);

/** Batch 0 opens a session, and each later one counts once. */
const batchAt = (opn: number, operations = 1): Uint8Array => {
  const value = joined(Array.from({ length: operations }, () => new Uint8Array()));
  const execute: Request = { tag: 'execute', client, session: 0, seqno: opn, floor: 1, until: 1e9, value };
  const open: Request = { tag: 'open', client, token: 7, ordered: false, opener: '' };
  return batchCodec.encode({ stamp: 1000 + opn, requests: [opn === 0 ? open : execute] });
};

interface Past {
  readonly executed: number;
  readonly truncated?: number;
  /** Of each operation from `executed` on, the ballot's seqno and the batch; undefined for no vote. */
  readonly votes?: readonly (readonly [seqno: number, batch: Uint8Array] | undefined)[];
}

const replicaThat = (index: number, { executed, truncated = 0, votes = [] }: Past): NodeThen<Replica> => {
  const first = initReplica(configuration, replicaAt(index));
  let { machine } = first.executor;
  for (let opn = 0; opn < executed; opn++) machine = ran(configuration, machine, opn, batchIn(batchAt(opn))).machine;
  const entries = votes.flatMap((vote, i): [number, Vote][] => {
    if (vote === undefined) return [];
    const [seqno, batch] = vote;
    return [[executed + i, { ballot: { seqno, proposer: 0 }, batch, digest: digestOf(batch) }]];
  });
  const state: Replica = {
    ...first,
    acceptor: { ...first.acceptor, truncationPoint: truncated, votes: PersistentMap.of(entries) },
    executor: { ...first.executor, opsComplete: executed, machine },
  };
  return { index, state };
};

const initial = initReplica({ ...configuration, replicas: [replicaAt(5)] }, replicaAt(5));

const restored = (...then: readonly NodeThen<Replica>[]): Replica => {
  const made = ironrsmSnapshots.restored(initial, then, was, []);
  if (E.isLeft(made)) throw new Error(made.left);
  return made.right.state;
};
const countIn = (...then: readonly NodeThen<Replica>[]): unknown => restored(...then).executor.machine.app;

describe('a replica of a new cluster', () => {
  it('starts with only the application state and the log time of the old cluster', () => {
    const made = restored(replicaThat(1, { executed: 5, truncated: 2, votes: [[1, batchAt(5)]] }));
    const { executor, acceptor } = initial;
    expect(made).toEqual({
      ...initial,
      acceptor: { ...acceptor, clock: { stamp: 1004, atMs: 0 } },
      executor: { ...executor, machine: { ...executor.machine, app: 4, time: 1004 } },
    });
  });

  it.each([
    { version: 1, idleMs: 500, time: 1004 + 500 + 30 },
    { version: 1, idleMs: 3_600_000, time: 1004 + 3_600_000 + 30 },
    { version: 2, idleMs: 500, time: 1004 - 200 + 500 + 30 },
    { version: 2, idleMs: 2 ** 31, time: 1004 - 200 + 30 },
  ])("begins at the application's time of the save: version $version, $idleMs ms after a batch", (then) => {
    const { state: s } = replicaThat(0, { executed: 5 });
    const { machine } = s.executor;
    const membership = { ...machine.membership, ...(then.version === 2 && { version: 2, pausedMs: 200 }) };
    const running: Replica = {
      ...s,
      acceptor: { ...s.acceptor, clock: { stamp: 1004, atMs: 70 } },
      executor: { ...s.executor, machine: { ...machine, membership } },
    };
    const state = ironrsmSnapshots.rebased?.(running, { lastMs: 70 + then.idleMs, elapsedMs: 30 }) as Replica;
    expect(restored({ index: 0, state }).executor.machine.time).toBe(then.time);
  });

  it('starts from the replica that had executed the most', () => {
    expect(countIn(replicaThat(0, { executed: 3 }), replicaThat(2, { executed: 6 }))).toBe(5);
  });

  it('may lack writes only if a minority was saved, and reports that', () => {
    const lacksWith = (...then: readonly NodeThen<Replica>[]) => {
      const made = ironrsmSnapshots.restored(initial, then, was, []);
      return E.isRight(made) ? made.right.lacks : made.left;
    };
    const [first, second] = [replicaThat(0, { executed: 3 }), replicaThat(1, { executed: 3 })];
    expect(lacksWith(first)).toMatch(/whatever replica a had not yet executed .* snapshots of 2 of the 3 replicas/);
    expect(lacksWith(first, second)).toBeUndefined();
  });
});

describe('snapshots of a majority', () => {
  it('contain the writes that a leader acknowledged, even if no other replica had executed them', () => {
    const behind = replicaThat(0, { executed: 3 });
    const voted = replicaThat(2, {
      executed: 3,
      votes: [
        [1, batchAt(3)],
        [1, batchAt(4)],
      ],
    });
    expect(countIn(behind, voted)).toBe(4);
    expect(countIn(voted)).toBe(2);
  });

  it('use the higher-ballot vote of two', () => {
    const old = replicaThat(0, { executed: 3, votes: [[1, batchAt(3, 5)]] });
    expect(countIn(old, replicaThat(1, { executed: 3, votes: [[2, batchAt(3)]] }))).toBe(3);
  });

  it('are refused if operations that one replica truncated may be missing from the others', () => {
    const early = replicaThat(0, { executed: 3 });
    const late = replicaThat(1, { executed: 2, truncated: 8 });
    expect(ironrsmSnapshots.restored(initial, [early, late], was, [])).toEqual(
      E.left(expect.stringMatching(/advanced too far between .*save all of them again/)),
    );
  });

  it('are refused if a new leader proposed past an operation for which its own batch is unknown', () => {
    const between = replicaThat(0, {
      executed: 3,
      votes: [
        [1, batchAt(3)],
        [2, batchAt(4)],
      ],
    });
    const result = ironrsmSnapshots.restored(initial, [between, replicaThat(1, { executed: 3 })], was, []);
    expect(result).toEqual(E.left(expect.stringMatching(/the leader changed/)));
  });
});

describe.each([2, 3])('the time of a cluster that is restored from protocol version %i', (version) => {
  /** A replica whose last step executed a batch at `time`, saved `elapsedMs` later. */
  const saved = (index: number, executed: number, time: number, pausedMs: number, elapsedMs: number) => {
    const { state } = replicaThat(index, { executed });
    const { executor, acceptor } = state;
    const machine = { ...executor.machine, time, membership: { ...executor.machine.membership, version, pausedMs } };
    const seen = { stamp: time, atMs: 5 };
    const clock = version === 2 ? seen : { ...seen, lastBatch: seen };
    const last = { ...state, executor: { ...executor, machine }, acceptor: { ...acceptor, clock } };
    return { index, state: ironrsmSnapshots.rebased?.(last, { lastMs: 5, elapsedMs }) as Replica };
  };

  it('leaves out a pause that a stopped replica has missed', () => {
    const then = [saved(0, 3, 71_000, 70_000, 400), saved(2, 2, 1000, 0, 70_400)];
    expect(restored(...then).executor.machine.time).toBe(1400);
    expect(ironrsmSnapshots.restored(initial, then, was, [])).toMatchObject({ right: { revised: true } });
  });

  it.runIf(version === 3)('ignores the estimate of a replica that fell behind before the switch', () => {
    const { state } = replicaThat(2, { executed: 2 });
    const behind = { ...state, acceptor: { ...state.acceptor, clock: { stamp: 9000, atMs: 0 } } };
    expect(restored(saved(0, 3, 2000, 0, 400), { index: 2, state: behind }).executor.machine.time).toBe(2400);
  });

  it('includes the time since the whole cluster stopped', () => {
    expect(restored(saved(0, 2, 1000, 0, 70_000), saved(2, 2, 1000, 0, 70_000)).executor.machine.time).toBe(71_000);
  });
});
