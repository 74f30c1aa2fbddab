/** What one server has received and sent in its current term. The decision rules count from this, not its state. */
import type { ActionStep, EndPoint, Packet } from '../../../../src/protocol/index.js';
import type { WithRaft } from '../../protocol/core.js';
import type { Raft } from '../../protocol/state.js';
import { termIn, votersIn } from '../../refinement/history.js';
import type { CoreParameters } from '../../shared/core.js';
import { isPeerMessage, type Peered, type PeerMessage, type ServerId } from '../../shared/messages.js';

type Tagged = { readonly tag: string };

/** Where a front keeps what the rules need besides the core's state. */
export interface FrontView<S> {
  readonly parametersOf: (state: S) => CoreParameters;
  /** The positions in its queue of reads, if it has one. */
  readonly readsOf?: (state: S) => { readonly first: number; readonly next: number };
  /** How many reads a step answers without the log. */
  readonly answersIn?: (action: string, sends: readonly Packet<Tagged>[]) => number;
}

/** The leader's commit index and the last round that it had sent when a read arrived. */
export interface Arrival {
  readonly commit: number;
  readonly sentRound: number;
}

export const nameOf = ({ address, life }: ServerId): string => `${address}/${life}`;

/** The packets of one term. Servers are keyed by `nameOf`. */
class TermJournal {
  /** Pre-votes for the next term. */
  readonly preVotes = new Set<string>();
  readonly votes = new Set<string>();
  readonly acknowledged = new Map<string, { readonly match: number; readonly round: number }>();
  /** Snapshot offers, by index. */
  readonly offers = new Map<number, Peered<'snapshot'>>();
  /** Reads, by queue position. */
  readonly arrivals = new Map<number, Arrival>();
  /** The followers that have answered since a majority last had. */
  readonly responders = new Set<EndPoint>();
  /** The first candidate that this server voted for. */
  vote: string | undefined;
  /** The leader's last message to this process. */
  heard: { readonly leader: EndPoint; readonly atMs: number } | undefined;
  /** When the leadership transfer in progress began. */
  transferSinceMs: number | undefined;
  sentRound = 0;
}

/** A protocol step of one server. */
export interface RaftStep {
  readonly me: ServerId;
  readonly action: string;
  readonly witness?: unknown;
  /** The last clock reading. */
  readonly nowMs: number;
  readonly parameters: CoreParameters;
  readonly before: Raft;
  readonly after: Raft;
  readonly source: EndPoint | undefined;
  readonly received: PeerMessage | undefined;
  readonly sent: readonly Packet<PeerMessage>[];
  /** The journal of `after.term`, which includes this step, and that of `before.term`. */
  readonly journal: TermJournal;
  readonly previous: TermJournal;
  /** The reads that the step answers; `undefined` for one that did not arrive in this term. */
  readonly answered: readonly (Arrival | undefined)[];
  readonly waitingReads: number;
  /** Whether the step completes a majority of `responders`. */
  readonly hearsMajority: boolean;
  /** The longest that a vote has taken so far, or that one follower has been silent twice. */
  readonly peerDelayMs: number;
}

/** Whether the server itself and the others that `agrees` accepts are a majority of the voters of `r`. */
export const isMajority = (r: Raft, me: ServerId, agrees: (name: string, address: EndPoint) => boolean): boolean => {
  const voters = votersIn(r);
  const agreeing = voters.filter((v) => (v.address === me.address ? v.life === me.life : agrees(nameOf(v), v.address)));
  return 2 * agreeing.length > voters.length;
};

/** Whether the log has this entry. A compacted entry is committed, so it matches every leader's. */
export const contains = (r: Raft, index: number, term: number): boolean =>
  index < r.log.base || termIn(r, index) === term;

/** Whether the packet is from a voter. A server may ignore nodes that it does not know. */
export const isFromVoter = ({ before, source }: RaftStep): boolean =>
  votersIn(before).some(({ address }) => address === source);

/** The first message of this kind that the step sends. */
export const sentOf = <K extends PeerMessage['tag']>({ sent }: RaftStep, tag: K): Peered<K> | undefined =>
  sent.find(({ message }) => message.tag === tag)?.message as Peered<K> | undefined;

/** Whether the step receives a message from the leader that the server then follows. */
export const hearsLeader = ({ received: m, source, after }: RaftStep): boolean =>
  (m?.tag === 'append' || m?.tag === 'snapshot' || m?.tag === 'piece') &&
  m.term === after.term &&
  after.leader === source;

const noteReceived = (journal: TermJournal, me: ServerId, term: number, address: EndPoint, m: PeerMessage): void => {
  if (m.tag === 'preVoted' && m.term === term + 1) journal.preVotes.add(nameOf({ address, life: m.life }));
  if (!('term' in m) || m.term !== term) return;
  if (m.tag === 'voted' && m.candidateLife === me.life) journal.votes.add(nameOf({ address, life: m.life }));
  if (m.tag === 'appended' || m.tag === 'rejected' || m.tag === 'pull') journal.responders.add(address);
  if (m.tag !== 'appended') return;
  const name = nameOf({ address, life: m.life });
  const { match = 0, round = 0 } = journal.acknowledged.get(name) ?? {};
  journal.acknowledged.set(name, { match: Math.max(match, m.match), round: Math.max(round, m.round) });
};

const noteStep = (step: RaftStep): void => {
  const { journal, me, action, after, source, received, sent, nowMs } = step;
  if (received?.tag === 'snapshot' && hearsLeader(step)) journal.offers.set(received.index, received);
  if (action === 'reboot') journal.heard = undefined;
  if (source !== undefined && hearsLeader(step)) journal.heard = { leader: source, atMs: nowMs };
  journal.transferSinceMs = after.lead?.handover ? (journal.transferSinceMs ?? nowMs) : undefined;
  if (after.role === 'candidate') journal.vote ??= nameOf(me);
  for (const { target, message: m } of sent) {
    if (m.tag === 'voted') journal.vote ??= nameOf({ address: target, life: m.candidateLife });
    if (m.tag === 'append') journal.sentRound = Math.max(journal.sentRound, m.round);
  }
};

/** A protocol step of any front. */
export interface CoreStep<S> {
  readonly host: EndPoint;
  readonly before: S;
  readonly step: ActionStep<Tagged>;
  readonly after: S;
  readonly sends: readonly Packet<Tagged>[];
}

/** A late vote shows a delay in any term. An answer of another term ends no silence. */
const isMeasured = (m: PeerMessage, term: number): boolean => m.tag === 'voted' || ('term' in m && m.term === term);

/** Measures `RaftStep.peerDelayMs`. */
class PeerDelays {
  longestMs = 0;
  readonly #followers = new Map<EndPoint, { readonly atMs: number; readonly longestGapMs: number }>();

  note(source: EndPoint, m: PeerMessage, nowMs: number): void {
    if (m.tag === 'voted') this.longestMs = Math.max(this.longestMs, nowMs - m.sentMs);
    if (m.tag !== 'appended' && m.tag !== 'rejected' && m.tag !== 'pull') return;
    const { atMs = nowMs, longestGapMs = 0 } = this.#followers.get(source) ?? {};
    this.longestMs = Math.max(this.longestMs, Math.min(nowMs - atMs, longestGapMs));
    this.#followers.set(source, { atMs: nowMs, longestGapMs: Math.max(longestGapMs, nowMs - atMs) });
  }
}

const noReads = { first: 0, next: 0 };

/** Starts the journal of one incarnation. */
export const raftJournal = <S extends WithRaft>(front: FrontView<S>): ((transition: CoreStep<S>) => RaftStep) => {
  let journal = new TermJournal();
  let nowMs = 0;
  const delays = new PeerDelays();
  return ({ host, before, step: { tag: action, packet, timeMs, witness }, after, sends }) => {
    const me = { address: host, life: after.life };
    const previous = journal;
    if (after.raft.term !== before.raft.term) journal = new TermJournal();
    nowMs = timeMs ?? nowMs;
    const received = packet !== undefined && isPeerMessage(packet.message) ? packet.message : undefined;
    if (packet && received) noteReceived(journal, me, after.raft.term, packet.source, received);
    if (packet && received && isMeasured(received, after.raft.term)) delays.note(packet.source, received, nowMs);
    const { arrivals, responders, sentRound } = journal;
    const hearsMajority = after.raft.role === 'leader' && isMajority(after.raft, me, (_, at) => responders.has(at));
    if (hearsMajority) responders.clear();
    const [was, is] = [front.readsOf?.(before) ?? noReads, front.readsOf?.(after) ?? noReads];
    for (let at = was.next; at < is.next; at++) arrivals.set(at, { commit: before.raft.commit, sentRound });
    const answered: (Arrival | undefined)[] = [];
    for (let at = was.first, left = front.answersIn?.(action, sends) ?? 0; left > 0; at++, left--)
      answered.push(at < is.first ? arrivals.get(at) : undefined);
    for (let at = was.first; at < is.first; at++) arrivals.delete(at);
    const step: RaftStep = {
      me,
      action,
      witness,
      nowMs,
      parameters: front.parametersOf(after),
      before: before.raft,
      after: after.raft,
      source: packet?.source,
      received,
      sent: sends.filter((sent): sent is Packet<PeerMessage> => isPeerMessage(sent.message)),
      journal,
      previous,
      answered,
      waitingReads: is.next - is.first,
      hearsMajority,
      peerDelayMs: delays.longestMs,
    };
    noteStep(step);
    return step;
  };
};
