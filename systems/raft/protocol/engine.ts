/** The protocol of the system `raft`: the core's actions, and those of the service (README.md, "The engine"). */
import {
  type ActionProtocol,
  type ActionStep,
  actionsOf,
  anytime,
  type EndPoint,
  type Packet,
  uncheckedProtocolOf,
} from '../../../src/protocol/index.js';
import {
  appended,
  chargedAnswer,
  dropped,
  executing,
  itemsOf,
  membershipOf,
  nothing,
  packetTo,
  type Read,
  statusOf,
} from '../../../src/replication/protocol/index.js';
import { type Message, viewOf } from '../../../src/replication/shared/index.js';
import type { RaftConfiguration, RaftMessage, TransferRequest } from '../shared/replica.js';
import { coreActions } from './core.js';
import { caughtUp, handoverBegun, successorsOf } from './members.js';
import { barrierFor, confirmedRound, isAbandoned } from './reads.js';
import {
  contextOf,
  type Effect,
  emptied,
  hasRoom,
  initReplica,
  type Replica,
  redirects,
  serviceFront,
  viewIn,
  withParts,
} from './replica.js';
import {
  admitted,
  batchCounts,
  decided,
  executed,
  promoted,
  proposed,
  requestsRedirected,
  retryDropped,
  ticked,
  tickPositions,
} from './requests.js';
import { isLeader } from './state.js';

const readAdmitted = (s: Replica, { source: client, message }: Packet<Message<'read'>>): Effect => {
  if (!isLeader(s.raft)) return { state: s, sends: redirects(s, [client]) };
  const { reader, number, value } = message;
  const { requestBytesMax } = s.constants.configuration.parameters;
  if (value.length > requestBytesMax || !hasRoom(s, s.reads, value.length)) return nothing(s);
  const { raft, barrier } = barrierFor(s.raft);
  const read: Read = { client, reader, number, value, round: barrier.round, opn: barrier.index };
  return nothing(
    withParts(s, { raft, reads: { queue: appended(s.reads.queue, read), bytes: s.reads.bytes + value.length } }),
  );
};

/** Answers the oldest reads whose barrier has passed, up to the bytes of one batch. */
const readsAnswered = (s: Replica): Effect | undefined => {
  const { raft: r } = s;
  const { queue } = s.reads;
  if (queue.items.size === 0 || !isLeader(r)) return undefined;
  const confirmed = confirmedRound(contextOf(s), r);
  const sends: Packet<RaftMessage>[] = [];
  let { bytes } = s.reads;
  let room = s.constants.configuration.parameters.batchBytesMax;
  for (let at = queue.first; at < queue.next && room > 0; at++) {
    const read = queue.items.get(at) as Read;
    if (isAbandoned(r, read.round) || read.round > confirmed || read.opn > r.applied) break;
    const { answer, bytes: charged } = chargedAnswer(s, read);
    sends.push(packetTo(s, read.client, answer));
    room -= charged;
    bytes -= read.value.length;
  }
  if (sends.length === 0) return undefined;
  return { state: withParts(s, { reads: { queue: dropped(queue, sends.length), bytes } }), sends };
};

/** Drops all reads once the oldest is of an earlier leadership. Their clients ask again. */
const readsAbandoned = (s: Replica): Effect | undefined => {
  const { queue } = s.reads;
  const oldest = queue.items.get(queue.first);
  if (oldest === undefined || !isAbandoned(s.raft, oldest.round)) return undefined;
  const clients = itemsOf(queue).map(({ client }) => client);
  return { state: withParts(s, { reads: emptied(s.reads) }), sends: redirects(s, clients) };
};

const statusSent = (s: Replica, { source, message }: Packet<Message<'statusRequest'>>): Effect => {
  const view = viewIn(s) ?? viewOf(membershipOf(s).configuration, s.raft.term, 0);
  const status = statusOf(s, message.nonce, { view, leading: isLeader(s.raft), truncationPoint: s.raft.log.base });
  return { state: s, sends: [packetTo(s, source, status)] };
};

/** The request names a term, so a repeated one cannot move the leadership a second time. */
const transferAsked = (s: Replica, { source, message }: Packet<TransferRequest>, nowMs: number): Effect => {
  const { raft: r } = s;
  const isAdministrator = s.constants.configuration.administrators?.includes(source) === true;
  if (!isAdministrator || !isLeader(r) || message.term !== r.term) return nothing(s);
  const to = message.to ?? successorsOf(r)[0]?.address;
  const begun = to === undefined ? undefined : handoverBegun(contextOf(s), r, to, nowMs);
  return nothing(begun === undefined ? s : withParts(s, { raft: begun.state }));
};

type StateDigest = Omit<Message<'stateDigest'>, 'tag'>;

/** An observation of the host. Any digest is allowed, because no step depends on it. */
const digestSent = (s: Replica, digest: StateDigest): Effect => ({
  state: s,
  sends: membershipOf(s)
    .members.filter(({ address }) => address !== s.constants.me)
    .map(({ address }) => packetTo(s, address, { tag: 'stateDigest', ...digest })),
});

const { on, onAt, when, choosing } = actionsOf<Replica, RaftMessage>();
const { deciding, sending } = coreActions<Replica, RaftMessage>(serviceFront);

/** The protocol that judges every replica. */
export const raftProtocol = uncheckedProtocolOf('raft', initReplica, {
  ...deciding,
  admit: onAt(['request', 'open', 'close', 'upgrade', 'change'], admitted),
  dropRetry: on(['request', 'open', 'close', 'upgrade'], retryDropped),
  admitRead: on('read', readAdmitted),
  sendStatus: on('statusRequest', statusSent),
  transferLeadership: onAt('transferLeadership', transferAsked),
  decide: when(decided),
  execute: executing(executed),
  abandonReads: when(readsAbandoned),
  answerReads: when(readsAnswered),
  redirect: when(requestsRedirected),
  promote: choosing<EndPoint>((s) => caughtUp(contextOf(s), s.raft).map(({ address }) => address)).at(
    anytime,
    promoted,
  ),
  tick: choosing(tickPositions).at(anytime, (s, _, opn) => ticked(s, opn)),
  propose: choosing(batchCounts).at(anytime, proposed),
  tellDigest: choosing<StateDigest>(() => []).when(digestSent),
  ...sending,
}) as unknown as ActionProtocol<RaftConfiguration, Replica, RaftMessage, ActionStep<RaftMessage>>;
