/** A replica's actions for requests: it admits, batches and executes them (README.md, "The engine"). */
import type { EndPoint, Packet } from '../../../src/protocol/index.js';
import {
  admit,
  appended,
  awaitsTime,
  changed,
  dropped,
  execute,
  fittingCount,
  heldBytesOf,
  indexIn,
  informed,
  isMember,
  isTickDue,
  itemsOf,
  membershipOf,
  nothing,
  packetTo,
  withDecided,
} from '../../../src/replication/protocol/index.js';
import {
  type AdmittedMessage,
  batchCodec,
  type ChangeRequest,
  isOfClient,
  type MembersRequest,
  measuredSince,
  measuredVersion,
  measurementBytes,
  type Request,
  versionOf,
} from '../../../src/replication/shared/index.js';
import { changeOf } from '../shared/replica.js';
import { appliedOne, nextCommitted } from './follower.js';
import { appendedByLeader, mayPropose, stampAt } from './leader.js';
import { caughtUp, changeProposed, mayReconfigure, promotionProposed } from './members.js';
import { contextOf, type Effect, emptied, hasRoom, type Replica, redirects, viewIn, withParts } from './replica.js';
import { isLeader, measuring } from './state.js';

const enqueued = (s: Replica, request: Request): Replica => {
  const { queue, bytes } = s.requests;
  const length = heldBytesOf(request);
  if (!hasRoom(s, s.requests, length)) return s;
  return withParts(s, { requests: { queue: appended(queue, request), bytes: bytes + length } });
};

/** The administrator repeats a change, so a leader that cannot take it now need not keep it. */
const reconfigured = (s: Replica, request: ChangeRequest, nowMs: number): Replica => {
  const c = contextOf(s);
  if (!mayReconfigure(c, s.raft)) return s;
  const change = changeOf(request, changed(membershipOf(s), request, s.raft.log.last));
  const raft = changeProposed(c, s.raft, change, request.remove, nowMs);
  // Not simulated: rare; the operator must remove the only voter while another member rejoins.
  return raft === undefined ? s : withParts(s, { raft });
};

/** Every replica queues a request: it may be the next leader. */
export const admitted = (s: Replica, { source, message }: Packet<AdmittedMessage>, nowMs: number): Effect => {
  const executor = informed(s, source, message);
  if (executor !== undefined) return nothing(withParts(s, { executor }));
  const { answer, request } = admit(s, source, message);
  if (answer !== undefined) return { state: s, sends: [packetTo(s, source, answer)] };
  if (request === undefined) return nothing(s);
  return nothing(request.tag === 'change' ? reconfigured(s, request, nowMs) : enqueued(s, request));
};

/** A host may drop a request that it would queue, as the network may. It does so for retries of requests in flight. */
export const retryDropped = (s: Replica, { source, message }: Packet<AdmittedMessage>): Effect | undefined =>
  admit(s, source, message).request === undefined ? undefined : nothing(s);

/** A follower sends the clients of its queued requests to the leader. */
export const requestsRedirected = (s: Replica): Effect | undefined => {
  const { raft, requests } = s;
  if (raft.leader === null || isLeader(raft) || requests.queue.items.size === 0) return undefined;
  const clients = itemsOf(requests.queue).flatMap((request) => (isOfClient(request) ? [request.client] : []));
  return { state: withParts(s, { requests: emptied(requests) }), sends: redirects(s, clients) };
};

/** The size of the next batch for a replica without host code. */
export const batchCounts = ({ constants, raft, requests: { queue } }: Replica): readonly number[] => {
  const { parameters } = constants.configuration;
  const isDue = isLeader(raft) && queue.items.size > 0 && raft.log.last - raft.commit < parameters.pipelineMax;
  return isDue ? [fittingCount(queue, parameters)] : [];
};

/** The leader appends its `count` oldest requests as one entry. */
export const proposed = (s: Replica, nowMs: number, count: number): Effect | undefined => {
  const { raft: r } = s;
  const { queue } = s.requests;
  const { batchRequestsMax, batchBytesMax } = s.constants.configuration.parameters;
  if (!mayPropose(contextOf(s), r) || !Number.isInteger(count)) return undefined;
  if (count < 1 || count > Math.min(batchRequestsMax, queue.next - queue.first)) return undefined;
  const requests: Request[] = [];
  let { bytes } = s.requests;
  for (let at = queue.first; at < queue.first + count; at++) {
    const request = queue.items.get(at) as Request;
    requests.push(request);
    bytes -= heldBytesOf(request);
  }
  const measured =
    versionOf(s.executor.machine.membership) >= measuredVersion ? measuredSince(r.lastBatch, nowMs) : undefined;
  const batch = batchCodec.encode({ stamp: stampAt(r, nowMs), measured, requests });
  if (count > 1 && batch.length > batchBytesMax + (measured ? measurementBytes : 0)) return undefined;
  const raft = appendedByLeader(r, batch, null, nowMs);
  return nothing(withParts(s, { raft, requests: { queue: dropped(queue, count), bytes } }));
};

/** When an idle leader without host code ticks. */
export const tickPositions = (s: Replica, _: unknown, nowMs: number): readonly number[] => {
  const { raft: r, executor } = s;
  if (!isLeader(r) || r.applied < r.log.last || s.requests.queue.items.size > 0 || !awaitsTime(s)) return [];
  // Not simulated: rare; an understudy must lead an idle cluster until a tick is due.
  return isTickDue(s, stampAt(r, nowMs)) ? [executor.opsComplete] : [];
};

/** A tick moves the application's time while no client writes. */
export const ticked = (s: Replica, opn: number): Effect | undefined => {
  const mayTick = isLeader(s.raft) && isMember(s) && versionOf(membershipOf(s)) >= 2 && opn === s.executor.opsComplete;
  return mayTick && hasRoom(s, s.requests, 0) ? nothing(enqueued(s, { tag: 'tick', opn })) : undefined;
};

/** Makes a server that has caught up a voter, if the service has added it, or has an earlier incarnation of it. */
export const promoted = (s: Replica, nowMs: number, address: EndPoint): Effect | undefined => {
  const c = contextOf(s);
  const server = caughtUp(c, s.raft).find((one) => one.address === address);
  if (server === undefined || !isLeader(s.raft)) return undefined;
  const membership = membershipOf(s);
  const { configuration, members, awaited } = membership;
  const member = awaited?.address === address ? members.length : indexIn(s, address);
  const request: MembersRequest = { tag: 'replace', configuration, member, life: server.life };
  const next = member < 0 ? membership : changed(membership, request, s.raft.log.last);
  if (next === membership) return undefined;
  return nothing(withParts(s, { raft: promotionProposed(c, s.raft, server, changeOf(request, next), nowMs) }));
};

/** Hands the next committed entry to the service. Only a leader replies to its clients. */
export const decided = (s: Replica): Effect | undefined => {
  const entry = nextCommitted(s.raft);
  if (entry === undefined || s.executor.decided !== null) return undefined;
  const ballot = isLeader(s.raft) ? (viewIn(s) ?? null) : null;
  return nothing(withParts(s, { executor: withDecided(s.executor, { ballot, batch: entry.data }) }));
};

export const executed = (s: Replica, skipped?: readonly number[]): Effect | undefined => {
  const execution = execute(s, Infinity, skipped);
  if (execution === undefined) return undefined;
  const { executor, transfer, answers } = execution;
  const raft = versionOf(executor.machine.membership) >= measuredVersion ? measuring(s.raft) : s.raft;
  return {
    state: withParts(s, { executor, transfer, raft: appliedOne(raft) }),
    sends: answers.map(({ client, message }) => packetTo(s, client, message)),
  };
};
