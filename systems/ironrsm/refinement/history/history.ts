/**
 * Ghost history of an IronRSM cluster: what was proposed, promised, voted and chosen, read off the packets alone, and
 * the fold of the chosen operations. It shares no code with the protocol: quorums are counted here anew.
 */

import { PersistentMap } from '../../../../src/protocol/maps/persistent-map.js';
import { listed } from '../../../../src/protocol/sent-packets.js';
import type { Change, Cluster } from '../../../../src/refinement/cluster/cluster.js';
import { equalBytes } from '../../../../src/spec/bytes.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { Packet } from '../../../../src/spec/packet.js';
import type { Replica } from '../../protocol/protocol.js';
import type { Configuration } from '../../shared/configuration.js';
import { type Ballot, digestOf, type Membership, type Message, type RsmMessage } from '../../shared/messages.js';
import { type Executed, type RsmSpec, readName, requestName, type SpecSession } from '../../spec.js';
import { type Fold, folded, foldOfNothing, sessionsBytes, type Taken } from './fold.js';

export type { Fold, FoldedSession, Taken } from './fold.js';

/** A 2a: a batch, its digest, and the ballot. */
export interface Proposed {
  readonly ballot: Ballot;
  readonly batch: Uint8Array;
  readonly digest: Uint8Array;
}

/** The votes for one digest of one operation in one ballot; `senders` are indices in the ballot's configuration. */
export interface Ballotted {
  readonly ballot: Ballot;
  readonly digest: Uint8Array;
  readonly senders: Set<number>;
}

/** A 1b with its sender. */
export interface Promised {
  readonly sender: number;
  readonly message: Message<'1b'>;
}

/** How many operations had been chosen without a gap, and how many requests were executed by them. */
export interface Asked {
  readonly opn: number;
  readonly executions: number;
}

/** What a quorum voted for in the ballots of one configuration; `batch`: where one 2a had it. */
interface Chosen {
  readonly configuration: number;
  readonly digest: Uint8Array;
  readonly batch: Uint8Array | undefined;
}

/** Two different values where there may be one, or one where there is none. */
export interface Conflict {
  readonly what: string;
  readonly opn: number;
  readonly one: unknown;
  readonly other: unknown;
}

export class RsmHistory {
  readonly configuration: Configuration;
  /** 2a's by operation. */
  readonly proposals = new Map<number, Proposed[]>();
  /** 2b's by operation and ballot. */
  readonly votes = new Map<number, Ballotted[]>();
  /** 1b's by ballot, as `ballotText`. */
  readonly promises = new Map<string, Promised[]>();
  /** Digests for which a quorum voted in one ballot, by operation; more than one in a configuration is a conflict. */
  readonly chosenDigests = new Map<number, Chosen[]>();
  /** The batches of the folded operations: of what was chosen for one, that of its own configuration. */
  readonly chosen = new Map<number, Uint8Array>();
  /** Of each configuration that has begun, from configuration 1 on. */
  readonly memberships: Membership[];
  /** How many operations a replica had executed at most, whether or not it remembers. */
  readonly reached = new Map<EndPoint, number>();
  /** `folds[k]`: after the operations 0 to k - 1, as far as they are chosen without a gap. */
  readonly folds: Fold[];
  /** The steps of the service that operation k takes. */
  readonly steps: (readonly Taken[])[] = [];
  /** By `readName`, what was chosen without a gap when a read was asked first. */
  readonly reads = new Map<string, Asked>();
  /** By `requestName`, the values of all requests that were executed. */
  readonly executed = new Map<string, Uint8Array>();
  proposalConflict: Conflict | undefined;
  chosenConflict: Conflict | undefined;
  /** Operations that the last change added to the fold. */
  appended = 0;
  #executions = 0;
  readonly #sessionsBytes = new Map<number, Uint8Array>();

  constructor(configuration: Configuration) {
    this.configuration = configuration;
    const first = foldOfNothing(configuration);
    this.folds = [first];
    this.memberships = [first.membership];
  }

  /** Takes in the packets of one change. */
  remember(sends: readonly Packet<RsmMessage>[]): void {
    const foldsBefore = this.folds.length;
    for (const { source, message } of sends) {
      if (message.tag === 'read') this.#ask(source, message);
      if (message.tag !== '1b' && message.tag !== '2a' && message.tag !== '2b') continue;
      const sender = this.indexAt(message.ballot, source);
      if (sender >= 0) this.#rememberFrom(sender, message);
    }
    this.appended = this.folds.length - foldsBefore;
  }

  /** Takes in where a replica stands. */
  rememberPosition(host: EndPoint, { executor: { opsComplete } }: Replica): void {
    if (opsComplete > (this.reached.get(host) ?? 0)) this.reached.set(host, opsComplete);
  }

  /** The members of a ballot's configuration; those of the last one, where none like that has begun. */
  membersAt(ballot: Ballot): Membership['members'] {
    return (this.memberships[configurationIn(ballot) - 1] ?? (this.memberships.at(-1) as Membership)).members;
  }

  /** The index of `address` in a ballot's configuration; -1 for who is no member of it. */
  indexAt(ballot: Ballot, address: EndPoint): number {
    return this.membersAt(ballot).findIndex((member) => member.address === address);
  }

  /** The 2a of a ballot and operation. */
  proposed(opn: number, ballot: Ballot): Proposed | undefined {
    return this.proposals.get(opn)?.find((p) => sameBallot(p.ballot, ballot));
  }

  /**
   * The sessions after `opn` operations as a transfer carries them; undefined where these are not chosen. Kept: a
   * transfer takes many pieces.
   */
  sessionsAt(opn: number): Uint8Array | undefined {
    const fold = this.folds[opn];
    if (fold === undefined) return undefined;
    let bytes = this.#sessionsBytes.get(opn);
    if (bytes === undefined) {
      bytes = sessionsBytes(fold);
      if (this.#sessionsBytes.size >= statesKept) this.#sessionsBytes.clear();
      this.#sessionsBytes.set(opn, bytes);
    }
    return bytes;
  }

  #rememberFrom(sender: number, m: Message<'1b' | '2a' | '2b'>): void {
    if (m.tag === '1b') listed(this.promises, ballotText(m.ballot), { sender, message: m });
    else if (m.tag === '2a') this.#propose(m);
    else this.#vote(sender, m);
  }

  #ask(client: EndPoint, m: Message<'read'>): void {
    const name = readName(client, m);
    if (!this.reads.has(name)) this.reads.set(name, { opn: this.folds.length - 1, executions: this.#executions });
  }

  #propose({ ballot, opn, batch }: Message<'2a'>): void {
    const same = this.proposed(opn, ballot);
    if (same === undefined) listed(this.proposals, opn, { ballot, batch, digest: digestOf(batch) });
    else if (!equalBytes(same.batch, batch))
      this.proposalConflict ??= { what: ballotText(ballot), opn, one: same.batch, other: batch };
  }

  #vote(sender: number, { ballot, opn, digest }: Message<'2b'>): void {
    const isSame = (v: Ballotted): boolean => sameBallot(v.ballot, ballot) && equalBytes(v.digest, digest);
    let entry = this.votes.get(opn)?.find(isSame);
    if (entry === undefined) {
      entry = { ballot, digest, senders: new Set() };
      listed(this.votes, opn, entry);
    }
    entry.senders.add(sender);
    if (2 * entry.senders.size > this.membersAt(ballot).length) this.#choose(configurationIn(ballot), opn, digest);
  }

  #choose(configuration: number, opn: number, digest: Uint8Array): void {
    const before = this.chosenDigests.get(opn)?.find((chosen) => chosen.configuration === configuration);
    if (before !== undefined) {
      const { digest: one } = before;
      if (!equalBytes(one, digest)) this.chosenConflict ??= { what: 'chosen', opn, one, other: digest };
      return;
    }
    const start = this.memberships[configuration - 1]?.since;
    if (start === undefined || opn < start) {
      const what = 'chosen in a configuration that begins later';
      this.chosenConflict ??= { what, opn, one: start, other: digest };
    }
    listed(this.chosenDigests, opn, { configuration, digest, batch: this.#resolved(opn, digest) });
    this.#fold();
  }

  /** What a configuration chose from the beginning of the next one on is void. */
  #fold(): void {
    for (;;) {
      const opn = this.folds.length - 1;
      const before = this.folds[opn] as Fold;
      const { configuration } = before.membership;
      const next = this.chosenDigests.get(opn)?.find((chosen) => chosen.configuration === configuration)?.batch;
      if (next === undefined) return;
      const { fold, taken } = folded(this.configuration, before, opn, next);
      this.chosen.set(opn, next);
      this.folds.push(fold);
      this.steps.push(taken);
      for (const { step } of taken) {
        // Each adds a state of the application, as an execution does.
        if (step.tag === 'upgrade' || step.tag === 'tick') this.#executions++;
        if (step.tag !== 'execute') continue;
        this.#executions++;
        this.executed.set(requestName(step.session, step.seqno), step.value);
      }
      if (fold.membership.configuration !== configuration) this.memberships.push(fold.membership);
    }
  }

  /** The batch that a chosen digest names: that of the 2a's that have it, which must be one. */
  #resolved(opn: number, digest: Uint8Array): Uint8Array | undefined {
    const named = (this.proposals.get(opn) ?? []).filter((p) => equalBytes(p.digest, digest));
    const [first] = named;
    const other = named.find((p) => first !== undefined && !equalBytes(p.batch, first.batch));
    if (first === undefined || other !== undefined) {
      const what = first === undefined ? 'no batch has the chosen digest' : 'two batches have the chosen digest';
      this.chosenConflict ??= { what, opn, one: first?.batch, other: other?.batch };
      return undefined;
    }
    return first.batch;
  }
}

/** Sessions bytes of how many positions are kept. */
const statesKept = 8;

/** What the service remembers for ever, from its steps. */
const ghostsOf = (
  history: RsmHistory,
): Pick<RsmSpec, 'opened' | 'highs' | 'executed' | 'apps' | 'version' | 'reads'> => {
  const apps: unknown[] = [history.configuration.app.initial];
  const opened: [number, number][] = [];
  const highs = new Map<number, number>();
  const reached = new Map<number, number>();
  const executed = new Map<string, Executed>();
  for (const { step, reply, app } of history.steps.flat()) {
    if (step.tag === 'execute' || step.tag === 'upgrade' || step.tag === 'tick') apps.push(app);
    if (step.tag === 'open') {
      opened.push([opened.length, step.token]);
      if (step.instead !== null) highs.set(step.instead, reached.get(step.instead) ?? 0);
    } else if (step.tag === 'execute' && reply !== undefined) {
      const { session, seqno, until, value } = step;
      executed.set(requestName(session, seqno), { until, value, reply, gone: false });
      reached.set(session, Math.max(seqno, reached.get(session) ?? 0));
    } else if (step.tag === 'forget') {
      for (const name of step.seqnos.map((seqno) => requestName(step.session, seqno)))
        executed.set(name, { ...(executed.get(name) as Executed), gone: true });
    }
  }
  return {
    opened: PersistentMap.of(opened),
    highs: PersistentMap.of(highs),
    executed: PersistentMap.of(executed),
    apps: PersistentMap.of(apps.entries()),
    version: apps.length - 1,
    reads: PersistentMap.of([...history.reads].map(([name, { executions }]): [string, number] => [name, executions])),
  };
};

/** The spec's state after the operations that a history knows to be chosen without a gap. */
export const specOf = (history: RsmHistory): RsmSpec => {
  const { time, app, nextSession, sessions, tokens, done, replyBytes, membership } = history.folds.at(-1) as Fold;
  const ghosts = ghostsOf(history);
  const live = new Map<number, [number, Executed][]>([...sessions.keys()].map((id) => [id, []]));
  for (const { session, seqno } of done.values()) {
    const entry = ghosts.executed.get(requestName(session, seqno));
    if (entry !== undefined) live.get(session)?.push([seqno, entry]);
  }
  return {
    time,
    ...(membership.pausedMs !== undefined && { pausedMs: membership.pausedMs }),
    limits: membership.limits,
    app,
    nextSession,
    sessions: PersistentMap.of(
      [...sessions].map(([id, { token, floor, high, ordered, opener, usedAt }]): [number, SpecSession] => [
        id,
        { token, floor, high, ordered, opener, usedAt, done: PersistentMap.of(live.get(id) ?? []) },
      ]),
    ),
    tokens,
    replyBytes,
    ...ghosts,
  };
};

/** The order of ballots as the checks see it, written apart from the one that hosts and protocol share. */
export const ballotOrder = (a: Ballot, b: Ballot): number => a.seqno - b.seqno || a.proposer - b.proposer;

/** The configuration of a ballot as the checks see it, written apart too. */
export const configurationIn = (b: Ballot): number => Math.trunc(b.seqno / 0x1_0000_0000) + 1;

/** Whether both are one ballot, as the checks see it. */
export const sameBallot = (a: Ballot, b: Ballot): boolean => a.seqno === b.seqno && a.proposer === b.proposer;

/** A ballot as a key. */
export const ballotText = (b: Ballot): string => `${b.seqno}.${b.proposer}`;

/** An IronRSM cluster with its history. */
export type RsmCluster = Cluster<Replica, RsmMessage, RsmHistory>;

/** A change of such a cluster. */
export type RsmChange = Change<Replica, RsmMessage>;
