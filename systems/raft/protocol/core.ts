/**
 * The Raft core as a table of actions over any state that contains a `Raft`. A front adds the state machine, and the
 * actions that propose, apply and read (README.md, "Structure").
 */
import {
  type Action,
  actionsOf,
  anytime,
  type Boot,
  type EndPoint,
  type Next,
  type Packet,
} from '../../../src/protocol/index.js';
import { headDigestOf } from '../../../src/replication/shared/index.js';
import type { CapturedImage, Image, Pieces, Verifier } from '../shared/core.js';
import { type Cursor, type Peered, type PeerMessage, peerTags } from '../shared/messages.js';
import { isSplit, isWorthSplitting, splitImage } from '../shared/split-image.js';
import { type SnapshotForm, verifierOf } from '../shared/verified-image.js';
import {
  campaignBegun,
  campaigning,
  canvassDueMs,
  canvassed,
  elected,
  hasLeader,
  inTerm,
  onPreVote,
  onPreVoted,
  onRequestVote,
  onVoted,
  quorumCheckDueMs,
  quorumChecked,
  rebooted,
  timedOut,
  timeoutDueMs,
} from './election.js';
import { following, onAppend } from './follower.js';
import { committed, followersWithNews, heartbeatSent, onAppended, onRejected, replicated } from './leader.js';
import { abdicated, greeted, handoverBegun, onIntroduce, successorUrged } from './members.js';
import { isKnown, isVoter } from './quorum.js';
import {
  compacted,
  compactionTargets,
  imageToInstall,
  installed,
  needsSnapshot,
  onPiece,
  onPull,
  onSnapshot,
  snapshotTaken,
} from './snapshots.js';
import { type Context, type Effect, isLeader, type Leader, type Raft, replying, silent } from './state.js';

/** The state of a node that runs Raft. */
export interface WithRaft {
  readonly life: number;
  readonly raft: Raft;
}

/** What the core asks of the state machine that it replicates. */
export interface Front<S extends WithRaft> {
  readonly contextOf: (s: S) => Context;
  readonly withRaft: (s: S, raft: Raft) => S;
  readonly piecesOf: (s: S) => Pieces;
  /** The applied state. Equal states must give equal bytes. */
  readonly capture: (s: S) => CapturedImage;
  /** The applied state as one value, if a leader may send it as a split image. */
  readonly plainState?: (s: S) => unknown;
  /** `s` with the state after `index` entries; `undefined` if the image is malformed or fails `verifies`. */
  readonly install: (s: S, index: number, image: Image, verifies?: Verifier) => S | undefined;
  /** Whether a leader sends the digest of a snapshot; by default it does. */
  readonly sendsDigest?: (s: S) => boolean;
  /** The applied entries up to this index must not be sent to another server, which could not execute them. */
  readonly baseMin?: (s: S) => number;
  /** Drops what does not survive a restart. */
  readonly reboot?: (s: S) => S;
}

type OfTerm = Exclude<PeerMessage, Peered<'seek' | 'introduce' | 'preVote' | 'preVoted'>>;

/** A message of the server's own term. */
const receivedInTerm = (
  c: Context,
  r: Raft,
  source: EndPoint,
  m: OfTerm,
  nowMs: number,
  pieces: Pieces,
  cursors?: readonly Cursor[],
): Effect => {
  if (m.tag === 'requestVote') return onRequestVote(c, r, source, m, nowMs);
  if (m.tag === 'voted') return onVoted(c, r, source, m);
  if (isLeader(r)) {
    if (m.tag === 'appended') return onAppended(r, source, m);
    if (m.tag === 'rejected') return onRejected(c, r, source, m);
    return m.tag === 'pull' ? onPull(c, r, source, m, pieces, cursors) : silent(r);
  }
  if (m.tag === 'append') return onAppend(c, following(c, r, source, nowMs), source, m, nowMs);
  if (m.tag === 'snapshot')
    return onSnapshot(c, following(c, r, source, nowMs), source, m, pieces, cursors?.length === 0);
  if (m.tag === 'piece') return onPiece(c, following(c, r, source, nowMs), source, m, pieces);
  return silent(m.tag === 'timeoutNow' && isVoter(r, c.me, c.life) ? campaigning(c, r, true, nowMs) : r);
};

const received = (
  c: Context,
  r: Raft,
  packet: Packet<PeerMessage>,
  nowMs: number,
  pieces: Pieces,
  cursors?: readonly Cursor[],
): Effect => {
  const { source, message: m } = packet;
  if (!isKnown(c, r, source)) return silent(r);
  if (m.tag === 'seek') return greeted(c, r, source, m.configIndex);
  if (m.tag === 'introduce') return onIntroduce(c, r, m);
  if (m.tag === 'preVoted') return onPreVoted(r, source, m);
  if (m.tag === 'preVote') {
    const { state, sends } = greeted(c, r, source, m.configIndex);
    return { state, sends: [...sends, ...onPreVote(c, r, source, m, nowMs).sends] };
  }
  if (m.term < r.term) {
    const isRequest = m.tag === 'append' || m.tag === 'snapshot' || m.tag === 'requestVote';
    return isRequest ? replying(c, r, source, { tag: 'outdated', term: r.term }) : silent(r);
  }
  if (m.tag === 'requestVote' && !m.forced && hasLeader(c, r, source, nowMs)) return silent(r);
  return receivedInTerm(c, m.term > r.term ? inTerm(c, r, m.term, nowMs) : r, source, m, nowMs, pieces, cursors);
};

type Table<S, M> = Readonly<Record<string, Action<S, M>>>;

/** The actions of the core, in two tables. A front puts its own actions between them. */
export interface CoreActions<S, M> {
  /** They consume packets, elect leaders and commit entries. */
  readonly deciding: Table<S, M>;
  /** They send what the front has proposed, and compact what it has applied. */
  readonly sending: Table<S, M>;
}

const installing = <S extends WithRaft>(front: Front<S>, s: S): Next<S, PeerMessage> => {
  const { inbound } = s.raft;
  if (inbound?.at !== null) return undefined;
  const image = imageToInstall(s.raft, inbound);
  const verifies = verifierOf(inbound);
  const differs = image !== undefined && isSplit(image) && verifies?.(splitImage(image.app)) === false;
  const taken = image === undefined || differs ? undefined : front.install(s, inbound.index, image, verifies);
  // Not simulated: rare; delayed appends must reach the snapshot's index during its transfer.
  if (taken === undefined) return { state: front.withRaft(s, { ...s.raft, inbound: null }), sends: [] };
  const { state, sends } = installed(front.contextOf(s), s.raft, inbound);
  return { state: front.withRaft(taken, state), sends };
};

const formFor = <S extends WithRaft>(front: Front<S>, s: S): SnapshotForm => {
  const splits = needsSnapshot(s.raft) && isWorthSplitting(front.plainState?.(s));
  return front.sendsDigest?.(s) === false ? splits || undefined : { splits };
};

const takingSnapshot = <S extends WithRaft>(front: Front<S>): Action<S, PeerMessage, SnapshotForm> => ({
  isWitnessOptional: true,
  ...actionsOf<S, PeerMessage>()
    .choosing<SnapshotForm>((s) => [formFor(front, s)])
    .when((s, form) => {
      if (!needsSnapshot(s.raft)) return undefined;
      const hasDigest = typeof form === 'object' && form !== null;
      const plain = (hasDigest ? form.splits : form) === true ? front.plainState?.(s) : undefined;
      const image = plain === undefined ? front.capture(s) : splitImage(plain);
      const headDigest = hasDigest ? headDigestOf(image.headState) : undefined;
      const { state, sends } = snapshotTaken(front.contextOf(s), s.raft, image, headDigest);
      return { state: front.withRaft(s, state), sends };
    }),
});

/** The core's actions for `front`. `M` are all messages of the system, which include Raft's and `boot`. */
export const coreActions = <S extends WithRaft, M>(front: Front<S>): CoreActions<S, M> => {
  const { contextOf, withRaft, piecesOf } = front;
  const { onAt, onBoot, at, when, choosing } = actionsOf<S, PeerMessage | Boot>();
  const lifted = (s: S, effect: Effect | undefined): Next<S, PeerMessage> =>
    effect && { state: effect.state === s.raft ? s : withRaft(s, effect.state), sends: effect.sends };
  const ofServer =
    <A>(act: (c: Context, r: Raft, argument: A) => Effect | undefined) =>
    (s: S, argument: A) =>
      lifted(s, act(contextOf(s), s.raft, argument));
  const ofLeader = <A>(act: (c: Context, r: Leader, argument: A) => Effect | undefined) =>
    ofServer<A>((c, r, argument) => (isLeader(r) ? act(c, r, argument) : undefined));
  const deciding = {
    reboot: onBoot((s, booted) => ({
      // Not simulated: only a plain state machine, as in vard, has no `reboot`.
      state: withRaft(front.reboot?.(s) ?? s, rebooted(contextOf(s), s.raft, booted)),
      sends: [],
    })),
    // The witnesses of `receive`, `checkQuorum` and `takeSnapshot` are optional, because earlier WALs have none.
    receive: onAt(peerTags, (s, packet, nowMs, cursors?: readonly Cursor[]) =>
      lifted(s, received(contextOf(s), s.raft, packet, nowMs, piecesOf(s), cursors)),
    ),
    campaign: at(anytime, ofServer(campaignBegun)),
    becomeLeader: at(anytime, ofServer(elected)),
    timeout: at((s) => timeoutDueMs(s.raft), ofServer(timedOut)),
    install: when((s) => installing(front, s)),
    commit: when(ofLeader(committed)),
  };
  const sending = {
    canvass: at((s) => canvassDueMs(contextOf(s), s.raft), ofServer(canvassed)),
    abdicate: at(anytime, ofLeader(abdicated)),
    // A node without host code has no signal to stop, so it transfers leadership only when its front asks.
    handOver: choosing<EndPoint>(() => []).at(anytime, (s, nowMs, to) =>
      lifted(s, handoverBegun(contextOf(s), s.raft, to, nowMs)),
    ),
    replicate: choosing((s) => followersWithNews(contextOf(s), s.raft)).when(ofLeader(replicated)),
    urge: when(ofLeader(successorUrged)),
    checkQuorum: at(
      (s) => quorumCheckDueMs(contextOf(s), s.raft),
      (s, nowMs, awaited?: readonly EndPoint[]) =>
        isLeader(s.raft) ? lifted(s, quorumChecked(contextOf(s), s.raft, nowMs, awaited)) : undefined,
    ),
    heartbeat: at((s) => (isLeader(s.raft) ? s.raft.beatMs : Infinity), ofLeader(heartbeatSent)),
    compact: choosing((s) => compactionTargets(contextOf(s), s.raft, front.baseMin?.(s))).when((s, base) =>
      lifted(s, compacted(s.raft, base)),
    ),
    takeSnapshot: takingSnapshot(front),
  };
  // The compiler cannot see that a type parameter includes Raft's messages.
  return { deciding, sending } as unknown as CoreActions<S, M>;
};
