/** Who may vote, and how a replica that lost its memory is let in again (README.md, "Configurations"). */
import { describe, expect, test } from 'vitest';
import type { EndPoint } from '../../src/spec/endpoint.js';
import {
  type Awaited,
  ballotSpan,
  batchCodec,
  digestOf,
  type ReplaceRequest,
  type Request,
  type RsmMessage,
} from '../../systems/ironrsm/shared/messages.js';
import { ballot, batchOf, heartbeat, LoneReplica, messagesOf, open, supply } from './lone-replica.js';
import { anyRecorder, clientAt, membershipOf, replicaAt } from './recorder.js';

const join = (life: number, configuration = 1) => ({ tag: 'join', configuration, life }) as const;
const replace = (member: number, life: number, configuration = 1): ReplaceRequest => ({
  tag: 'replace',
  ...{ configuration, member, life },
});
const accept = (seqno: number, opn: number, proposer = 0): RsmMessage => ({
  tag: '2a',
  ...{ ballot: ballot(seqno, proposer), opn, batch: batchOf() },
});
const prepare = (seqno: number, proposer = 0): RsmMessage => ({
  tag: '1a',
  ballot: ballot(seqno, proposer),
  sentMs: 0,
});

/** The second configuration's first view. */
const next = ballotSpan + 1;

describe('a replica that restarted without its state', () => {
  const returned = (): LoneReplica => {
    const lone = new LoneReplica({ heartbeatPeriodMs: 50 });
    lone.host.members.life = 7;
    return lone;
  };

  test('asks to rejoin, and does not promise, vote or propose until then', () => {
    const lone = returned();
    expect(lone.at(50).sent).toEqual(
      [0, 2].map((i) => ({ source: replicaAt(1), target: replicaAt(i), message: join(7) })),
    );
    expect(lone.ignores(0, prepare(9))).toBe(true);
    expect(lone.ignores(0, accept(9, 0))).toBe(true);
    expect(messagesOf('1a', lone.take(0, heartbeat(ballot(9, 1))).sent)).toEqual([]);
  });

  test('asks to be admitted only once it has heard from a quorum, so that its request cannot outlive it', () => {
    const lone = returned();
    lone.take(0, supply(0, [batchOf({ tag: 'upgrade', version: 7 })], 1));
    const asksAfter = (voter: number, ms: number): boolean | undefined => {
      lone.take(voter, heartbeat(ballot(1, 0), { opsComplete: 1 }));
      return messagesOf('join', lone.at(ms).sent)[0]?.isBehind;
    };
    expect([asksAfter(0, 50), asksAfter(0, 100), asksAfter(2, 150)]).toEqual([true, true, false]);
  });

  test('participates once it has executed the change that readmits it', () => {
    const lone = returned();
    lone.take(0, supply(0, [batchOf(open()), batchOf(replace(1, 7))], 2));
    expect(lone.host.members.current).toEqual(membershipOf([0, 7, 0], 2, 2));
    expect(lone.ignores(0, prepare(9))).toBe(true);
    expect(messagesOf('1b', lone.take(0, prepare(next)).sent)).toMatchObject([{ truncationPoint: 2, votes: [] }]);
    expect(messagesOf('heartbeat', lone.at(100).sent)).toHaveLength(2);
  });
});

describe('a replica that receives a rejoin request', () => {
  test('proposes it as leader, and holds it as follower, so that it eventually suspects the leader', () => {
    const leader = new LoneReplica();
    leader.lead();
    leader.take(2, join(7));
    const batch = batchCodec.decode(leader.host.acceptor.votes.get(0)?.batch ?? new Uint8Array());
    expect(batch).toMatchObject({ right: { requests: [replace(2, 7)] } });
    const follower = new LoneReplica({ viewTimeoutMs: 10 });
    expect(follower.take(2, join(7)).sent).toEqual([]);
    for (const ms of [10, 20, 30]) follower.at(ms);
    expect(follower.host.election.suspectors).toEqual([1]);
  });

  test('ignores a sender in an earlier configuration, or a current voting member', () => {
    const lone = new LoneReplica();
    expect([lone.ignores(2, join(7, 0)), lone.ignores(2, join(0))]).toEqual([true, true]);
  });

  test('catches up from a sender in a later configuration, which may be a removed replica that alone knows of it', () => {
    const lone = new LoneReplica();
    expect(lone.take(2, join(0, 2)).sent).toMatchObject([{ message: { tag: 'catchUpRequest', opn: 0 } }]);
    expect(lone.host.election.fresh.size).toBe(0);
  });
});

describe('a change of incarnation IDs', () => {
  test('resets votes, promises and views, and voids the votes for later operations', () => {
    const lone = new LoneReplica();
    lone.take(0, heartbeat(ballot(9, 2), { opsComplete: 0 }));
    lone.take(0, accept(9, 1));
    lone.decide(0, replace(2, 7));
    const { acceptor, learner, election, executor } = lone.host;
    expect([executor.opsComplete, acceptor.votes.size, acceptor.truncationPoint]).toEqual([1, 0, 1]);
    expect([acceptor.maxBal, learner.maxBal]).toEqual([ballot(ballotSpan, 0), ballot(ballotSpan, 0)]);
    // The one that led was replaced.
    expect(election.view).toEqual(ballot(next, 0));
    expect(lone.ignores(0, { tag: '2b', ballot: ballot(9, 0), opn: 1, digest: digestOf(batchOf()) })).toBe(true);
  });

  test('applies once, and only in the configuration in which it was requested', () => {
    const lone = new LoneReplica();
    lone.decide(0, replace(2, 7), replace(0, 8), replace(2, 9, 3));
    expect(lone.host.members.current).toEqual(membershipOf([0, 0, 7], 2, 1));
  });

  test("is not anticipated: a later configuration's votes and views are ignored, and only its progress is noted", () => {
    const lone = new LoneReplica();
    expect(lone.ignores(0, prepare(next))).toBe(true);
    expect(lone.ignores(0, { tag: '2b', ballot: ballot(next, 0), opn: 0, digest: digestOf(batchOf()) })).toBe(true);
    lone.take(0, heartbeat(ballot(next, 2), { opsComplete: 4 }));
    expect([lone.host.election.view, lone.host.acceptor.checkpoints]).toEqual([ballot(1, 0), [4, 0, 0]]);
  });

  test('makes replicas ignore heartbeats of the earlier configuration', () => {
    const lone = new LoneReplica();
    lone.decide(0, replace(2, 7));
    expect(lone.ignores(2, heartbeat(ballot(9, 2), { opsComplete: 1 }))).toBe(true);
  });
});

describe('the members of a new configuration', () => {
  const administrator = clientAt(7);
  const comer = clientAt(8);
  const awaited = { address: comer, key: '' };
  const change = (add: Awaited | null, remove: EndPoint | null, configuration = 1) =>
    ({ tag: 'change', configuration, add, remove, limits: null }) as const;
  const administered = (): LoneReplica =>
    new LoneReplica({}, undefined, undefined, { administrators: [administrator] });
  const membersOf = ({ host }: LoneReplica): readonly EndPoint[] =>
    host.members.current.members.map(({ address }) => address);

  test('are proposed if an administrator requests a valid change', () => {
    const leader = administered();
    leader.lead();
    for (const [source, message] of [
      [clientAt(0), change(awaited, null)],
      [0, change(awaited, null)],
      [administrator, change(awaited, null, 2)],
      [administrator, change(null, null)],
      [administrator, change(null, comer)],
      [administrator, change({ address: replicaAt(0), key: '' }, null)],
    ] as const) {
      expect(leader.ignores(source, message)).toBe(true);
    }
    leader.take(administrator, change(awaited, null));
    const batch = batchCodec.decode(leader.host.acceptor.votes.get(0)?.batch ?? new Uint8Array());
    expect(batch).toMatchObject({ right: { requests: [change(awaited, null)] } });
  });

  test('follow the log before they vote, and vote once the log admits them', () => {
    const lone = new LoneReplica({ retainOpsMax: 9 });
    expect(lone.ignores(comer, { tag: 'catchUpRequest', opn: 0 })).toBe(true);
    lone.learn(change(awaited, null));
    expect([membersOf(lone).length, lone.host.members.current.awaited]).toEqual([3, awaited]);
    const supplied = lone.take(comer, { tag: 'catchUpRequest', opn: 0 });
    expect(messagesOf('catchUpSupply', supplied.sent)).toMatchObject([{ opn: 0, opsComplete: 1 }]);
    expect(lone.ignores(comer, prepare(next, 3))).toBe(true);
    // It is told where the others are, and asked for as soon as it is there.
    expect(messagesOf('heartbeat', lone.take(comer, join(9)).sent)).toMatchObject([{ opsComplete: 1 }]);
    expect(lone.host.election.fresh.size).toBe(0);
    lone.take(comer, join(9, 2));
    expect([...lone.host.election.fresh.values()]).toEqual([replace(3, 9, 2)]);
    lone.learn(replace(3, 9, 2));
    expect(lone.host.members.current).toMatchObject({ configuration: 3, awaited: null });
    expect(membersOf(lone)).toEqual([0, 1, 2].map(replicaAt).concat(comer));
  });

  test('can still fetch the batches that all members have executed, which are otherwise dropped', () => {
    const keptAfter = (positions: readonly number[], first: readonly Request[], joined: readonly EndPoint[] = []) => {
      const lone = new LoneReplica({ catchUpOpsMax: 2 }, anyRecorder, [0, 1, 2], { joined });
      lone.learn(...first);
      for (let i = 0; i < 5; i++) lone.learn();
      const { view } = lone.host.election;
      for (const [i, opsComplete] of positions.entries()) lone.take(i, heartbeat(view, { opsComplete }));
      lone.learn();
      return [...lone.host.executor.log.keys()];
    };
    const [all, addition] = [[0, 1, 2, 3, 4, 5, 6], change(awaited, null)];
    expect(keptAfter([6, 6, 6], [])).toEqual([5, 6]);
    expect(keptAfter([6, 6, 3], [])).toEqual([3, 4, 5, 6]);
    expect(keptAfter([6, 6, 6], [addition])).toEqual(all);
    expect(keptAfter([6, 6, 6], [], [comer])).toEqual(all);
    expect(keptAfter([6, 6, 6], [addition, change(null, comer, 2)], [comer])).toEqual([5, 6]);
  });

  test('are added one at a time', () => {
    const lone = new LoneReplica();
    lone.learn(change(awaited, null), change({ address: clientAt(9), key: '' }, null, 2));
    expect(lone.host.members.current).toMatchObject({ configuration: 2, awaited });
    lone.learn(change({ address: clientAt(9), key: '' }, comer, 2));
    expect(lone.host.members.current.awaited?.address).toBe(clientAt(9));
  });

  test('continue without a removed replica, which still gets heartbeats and catch-up supplies', () => {
    const lone = new LoneReplica({ retainOpsMax: 9 });
    lone.learn(change(null, replicaAt(0)));
    expect(membersOf(lone)).toEqual([replicaAt(1), replicaAt(2)]);
    // It votes no more, and neither leads: the next one has its place.
    expect(lone.ignores(0, accept(next, 1))).toBe(true);
    expect(lone.host.election.view).toEqual(ballot(next, 0));
    expect(messagesOf('heartbeat', lone.take(0, heartbeat(ballot(1, 0))).sent)).toMatchObject([{ opsComplete: 1 }]);
    expect(messagesOf('catchUpSupply', lone.take(0, { tag: 'catchUpRequest', opn: 0 }).sent)).toHaveLength(1);
  });

  test('release a removed replica once a majority of them has the change', () => {
    const lone = new LoneReplica();
    lone.learn(change(null, lone.me));
    expect([lone.host.members.includeMe, lone.host.hasLeft]).toEqual([false, false]);
    expect(messagesOf('join', lone.at(100_000).sent)).toHaveLength(2);
    lone.take(0, heartbeat(ballot(next, 0), { opsComplete: 1 }));
    expect(lone.host.hasLeft).toBe(false);
    lone.take(2, heartbeat(ballot(next, 0), { opsComplete: 1 }));
    expect(lone.host.hasLeft).toBe(true);
  });

  test('cannot all be removed', () => {
    const lone = new LoneReplica();
    lone.learn(change(null, replicaAt(0)), change(null, replicaAt(2), 2), change(null, lone.me, 3));
    expect(membersOf(lone)).toEqual([lone.me]);
  });

  test('inform a replica that no longer knows any of them, if its configuration file lists them', () => {
    const lone = new LoneReplica({}, undefined, undefined, { joined: [comer] });
    const news = heartbeat(ballot(next, 0), { opsComplete: 4 });
    expect(lone.ignores(clientAt(9), news)).toBe(true);
    expect(lone.take(comer, news).sent).toMatchObject([{ target: comer, message: { tag: 'catchUpRequest', opn: 0 } }]);
  });
});
