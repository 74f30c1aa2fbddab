/**
 * What one replica has received and sent in its configuration. The decision rules rely on this record instead of the
 * replica's state.
 */
import type { Transition } from '../../../../src/refinement/host/transition.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { Replica } from '../../protocol/state.js';
import { configurationIn } from '../../refinement/history/history.js';
import type { RsmTypes } from '../../refinement/types.js';
import type { Ballot, Message, RsmMessage } from '../../shared/messages.js';

/** Negative if `a` is the lower ballot, and 0 if they are equal. */
export const compare = (a: Ballot, b: Ballot): number => a.seqno - b.seqno || a.proposer - b.proposer;

export const membershipIn = (s: Replica) => s.executor.machine.membership;

/** Whether the addresses that `agrees` accepts include a majority of the members of `s`. */
export const isMajority = (s: Replica, agrees: (address: EndPoint) => boolean): boolean => {
  const { members } = membershipIn(s);
  return 2 * members.filter(({ address }) => agrees(address)).length > members.length;
};

/** Whether this incarnation is a member of its own configuration. */
export const isVoting = (s: Replica): boolean =>
  membershipIn(s).members.some(({ address, life }) => address === s.constants.me && life === s.life);

/** The leader's `end` and `sentRound` at the moment when a read arrived. */
export interface Arrival {
  readonly end: number;
  readonly sentRound: number;
}

/** The packets of the last ballot that the replica prepared. */
class BallotJournal {
  readonly ballot: Ballot;
  /** Each member's first promise in phase 1. */
  readonly promises = new Map<EndPoint, Message<'1b'>>();
  /** The first proposal for each operation. */
  readonly proposals = new Map<number, Uint8Array>();
  readonly confirmed = new Map<EndPoint, number>();
  /** Reads, by queue position. */
  readonly arrivals = new Map<number, Arrival>();
  /** Everything that this or an earlier ballot may have chosen lies below this operation. */
  end = 0;
  sentRound = 0;

  constructor(ballot: Ballot) {
    this.ballot = ballot;
  }
}

/** The packets of one configuration. */
class ConfigurationJournal {
  /** The highest ballot of any 1b or 2b that the replica sent. */
  promised: Ballot = { seqno: 0, proposer: 0 };
  led = new BallotJournal(this.promised);
  /** The last proposal that it voted for, for each operation that it has not truncated. */
  readonly votes = new Map<number, Message<'2a'>>();
  /** The votes that it received, for each operation that it has not executed. */
  readonly heard = new Map<number, { readonly source: EndPoint; readonly vote: Message<'2b'> }[]>();
  /** The highest log position that each replica reported. */
  readonly positions = new Map<EndPoint, number>();
  /** The view that each replica currently suspects. */
  readonly suspected = new Map<EndPoint, Ballot>();
}

/** A protocol step of one replica. */
export interface PaxosStep {
  readonly action: string;
  readonly before: Replica;
  readonly after: Replica;
  readonly source: EndPoint | undefined;
  readonly received: RsmMessage | undefined;
  /** A broadcast appears once. */
  readonly sent: readonly RsmMessage[];
  /** The journal of the configuration of `before`, which includes this step. */
  readonly journal: ConfigurationJournal;
  /** The ballot that the replica had last prepared before this step. */
  readonly prepared: Ballot;
  /**
   * The batches that the replica received in `catchUpSupply` messages, by position, in any configuration. A position
   * can have several, because an unauthorized sender's batch may differ from the real one.
   */
  readonly supplied: ReadonlyMap<number, readonly Uint8Array[]>;
  /** The reads that the step answers; `undefined` for one that did not arrive in this ballot. */
  readonly answered: readonly (Arrival | undefined)[];
}

/** The first message of this kind that the step sends. */
export const sentOf = <K extends RsmMessage['tag']>({ sent }: PaxosStep, tag: K): Message<K> | undefined =>
  sent.find((m): m is Message<K> => m.tag === tag);

const noteAnswer = (led: BallotJournal, before: Replica, source: EndPoint, m: Message<'1b' | 'confirmed'>): void => {
  if (compare(m.ballot, led.ballot) !== 0) return;
  if (m.tag === 'confirmed') led.confirmed.set(source, Math.max(led.confirmed.get(source) ?? 0, m.round));
  else if (before.proposer.phase === 'phase1' && !led.promises.has(source)) {
    led.promises.set(source, m);
    led.end = m.votes.reduce((end, { opn }) => Math.max(end, opn + 1), Math.max(led.end, m.truncationPoint));
  }
};

const noteReceived = ({ journal, before, after, source, received: m }: PaxosStep): void => {
  if (source === undefined || m === undefined) return;
  const { configuration, members } = membershipIn(before);
  if (members.every(({ address }) => address !== source)) return;
  if (m.tag === '1b' || m.tag === 'confirmed') noteAnswer(journal.led, before, source, m);
  if (m.tag === '2b' && m.opn >= before.executor.opsComplete && configurationIn(m.ballot) === configuration)
    journal.heard.set(m.opn, [...(journal.heard.get(m.opn) ?? []), { source, vote: m }]);
  if (m.tag !== 'heartbeat' || configurationIn(m.view) < configuration) return;
  journal.positions.set(source, Math.max(journal.positions.get(source) ?? 0, m.opsComplete));
  if (compare(m.view, after.election.view) !== 0) return;
  if (m.suspicious) journal.suspected.set(source, m.view);
  else journal.suspected.delete(source);
};

const noteSent = ({ journal, received }: PaxosStep, m: RsmMessage): void => {
  const { led } = journal;
  if ((m.tag === '1b' || m.tag === '2b') && compare(m.ballot, journal.promised) > 0) journal.promised = m.ballot;
  if (m.tag === '2b' && received?.tag === '2a') journal.votes.set(m.opn, received);
  if (m.tag === '1a' && compare(m.ballot, led.ballot) > 0) journal.led = new BallotJournal(m.ballot);
  if (m.tag === 'confirm') led.sentRound = Math.max(led.sentRound, m.round);
  if (m.tag !== '2a' || led.proposals.has(m.opn)) return;
  led.proposals.set(m.opn, m.batch);
  led.end = Math.max(led.end, m.opn + 1);
};

const readsAnswered = (led: BallotJournal, { before, after, sends }: Transition<RsmTypes>): PaxosStep['answered'] => {
  const [was, is] = [before.reads.queue, after.reads.queue];
  for (let at = was.next; at < is.next; at++) led.arrivals.set(at, { end: led.end, sentRound: led.sentRound });
  const answered = sends
    .filter(({ message }) => message.tag === 'answer')
    .map((_, i) => (was.first + i < is.first ? led.arrivals.get(was.first + i) : undefined));
  for (let at = was.first; at < is.first; at++) led.arrivals.delete(at);
  return answered;
};

const dropBelow = (table: Map<number, unknown>, end: number): void => {
  for (const opn of table.keys()) if (opn < end) table.delete(opn);
};

/** Starts the journal of one incarnation. */
export const paxosJournal = (): ((transition: Transition<RsmTypes>) => PaxosStep) => {
  let journal = new ConfigurationJournal();
  const supplied = new Map<number, readonly Uint8Array[]>();
  return (transition) => {
    const { before, after, sends } = transition;
    const packet = 'packet' in transition.step ? transition.step.packet : undefined;
    const received = packet?.message;
    const step: PaxosStep = {
      action: transition.step.tag,
      before,
      after,
      source: packet?.source,
      received,
      sent: sends.map(({ message }) => message).filter((m, i) => m !== sends[i - 1]?.message),
      journal,
      prepared: journal.led.ballot,
      supplied,
      answered: readsAnswered(journal.led, transition),
    };
    noteReceived(step);
    for (const m of step.sent) noteSent(step, m);
    if (received?.tag === 'catchUpSupply')
      for (const [i, batch] of received.batches.entries())
        supplied.set(received.opn + i, [...(supplied.get(received.opn + i) ?? []), batch]);
    const [{ opsComplete }, { truncationPoint }] = [after.executor, after.acceptor];
    if (truncationPoint > before.acceptor.truncationPoint) dropBelow(journal.votes, truncationPoint);
    if (opsComplete > before.executor.opsComplete)
      for (const table of [journal.heard, supplied]) dropBelow(table, opsComplete);
    if (membershipIn(after).configuration !== membershipIn(before).configuration) journal = new ConfigurationJournal();
    return step;
  };
};

/** Whether the step enters another configuration. */
export const reconfigures = ({ before, after }: PaxosStep): boolean =>
  membershipIn(before).configuration !== membershipIn(after).configuration;
