/**
 * The inverse of the abstraction function: host code goes on where the protocol of a replica that comes back stands.
 * What the state does not hold begins anew: whom the replica asked last, what it heard of other replicas' digests, and
 * from whom it heard since its start.
 */
import type { ReplicaHost } from '../host/host.js';
import { InboundState } from '../host/inbound-state.js';
import { type Inbound, itemsOf, type Machine, type Promised, type Replica } from '../protocol/protocol.js';
import type { ReportedVote, SessionsRecord } from '../shared/messages.js';

const ascending = <V>(entries: Iterable<readonly [number, V]>): (readonly [number, V])[] =>
  [...entries].sort(([a], [b]) => a - b);

const fill = <K, V>(native: { set(key: K, value: V): void }, entries: Iterable<readonly [K, V]>): void => {
  for (const [key, value] of entries) native.set(key, value);
};

/** As another replica would send it. */
const recordOf = ({ time, sessions, membership }: Machine): SessionsRecord => ({
  time,
  uses: sessions.uses,
  nextSession: sessions.nextSession,
  sessions: ascending(sessions.live).map(([id, session]) => ({ id, ...session })),
  done: [...sessions.done.values()],
  first: sessions.ended.first,
  ended: itemsOf(sessions.ended),
  membership,
});

const votesOf = ({ votes }: Promised): ReportedVote[] => ascending(votes).map(([opn, vote]) => ({ opn, ...vote }));

const inboundOf = ({ supplier, opn, at, sessions, app, fresh, tries }: Inbound): InboundState => {
  const inbound = new InboundState(supplier, opn, app);
  fill(inbound.sessions, ascending(sessions));
  return Object.assign(inbound, { at, fresh, tries });
};

const restoreExecutor = ({ executor }: ReplicaHost, { executor: e }: Replica): void => {
  executor.install({ opn: e.opsComplete, app: e.machine.app, sessions: recordOf(e.machine) });
  executor.decided = e.decided ?? undefined;
  fill(executor.log, e.log);
  executor.logStart = e.logStart;
  executor.logBytes = e.logBytes;
};

const restoreAcceptor = ({ acceptor }: ReplicaHost, { acceptor: a }: Replica): void => {
  acceptor.maxBal = a.maxBal;
  acceptor.truncationPoint = a.truncationPoint;
  acceptor.clock = a.clock;
  acceptor.voteBytes = a.voteBytes;
  fill(acceptor.votes, a.votes);
  acceptor.checkpoints = a.checkpoints.map(() => 0);
  for (const [replica, opsComplete] of a.checkpoints.entries()) acceptor.reported(replica, opsComplete);
};

const restoreProposer = ({ proposer }: ReplicaHost, { proposer: p }: Replica): void => {
  proposer.phase = p.phase;
  proposer.ballot = p.ballot;
  proposer.nextOpn = p.nextOpn;
  proposer.ahead = p.ahead;
  for (const [replica, promised] of p.promises) {
    const { truncationPoint, ahead } = promised;
    proposer.promises.set(replica, { truncationPoint, ahead, votes: votesOf(promised) });
  }
  proposer.resume(p.queue.first, itemsOf(p.queue));
};

const restoreTransfer = ({ transfer }: ReplicaHost, { transfer: t }: Replica): void => {
  fill(transfer.supplied, t.supplied);
  transfer.source = t.source;
  transfer.askedOpn = t.askedOpn;
  transfer.inbound = t.inbound === null ? undefined : inboundOf(t.inbound);
  for (const [replica, outbound] of t.outbound)
    transfer.outbound.set(replica, { ...outbound, app: t.outboundApps.get(replica) });
};

const restoreElection = ({ election }: ReplicaHost, { election: e }: Replica): void => {
  election.view = e.view;
  election.suspectors = [...e.suspectors];
  election.epochEndMs = e.epochEndMs;
  election.epochLengthMs = e.epochLengthMs;
  fill(election.fresh, e.fresh);
  fill(election.waiting, e.waiting);
};

const restoreReads = ({ reads }: ReplicaHost, { reads: r }: Replica): void => {
  reads.round = r.round;
  reads.confirmed = [...r.confirmed];
  reads.queue = reads.queue.emptyAt(r.queue.first);
  for (const read of itemsOf(r.queue)) reads.queue.push(read);
};

/** `host` took no step yet, and owns what is in `s`. */
export const restore = (host: ReplicaHost, s: Replica): void => {
  host.members.life = s.life;
  restoreExecutor(host, s);
  restoreAcceptor(host, s);
  host.learner.maxBal = s.learner.maxBal;
  fill(
    host.learner.slots,
    [...s.learner.slots].map(([opn, slot]) => [opn, { ...slot, senders: [...slot.senders] }]),
  );
  restoreProposer(host, s);
  restoreTransfer(host, s);
  restoreElection(host, s);
  restoreReads(host, s);
  Object.assign(host.timers, s.timers);
};
