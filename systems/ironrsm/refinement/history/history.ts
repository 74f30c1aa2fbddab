/**
 * The ghost history of an IronRSM cluster: proposals, promises, votes and chosen batches, derived from the packets, and
 * the fold of the chosen operations. It counts quorums itself, without the protocol's code.
 */

import { listed } from '../../../../src/protocol/sent-packets.js';
import type { Change, Cluster } from '../../../../src/refinement/cluster/cluster.js';
import type { Fold } from '../../../../src/replication/refinement/history/fold.js';
import { ServiceHistory } from '../../../../src/replication/refinement/history/history.js';
import { equalBytes } from '../../../../src/spec/bytes.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { Packet } from '../../../../src/spec/packet.js';
import type { Replica } from '../../protocol/protocol.js';
import type { Configuration } from '../../shared/configuration.js';
import { type Ballot, digestOf, type Membership, type Message, type RsmMessage } from '../../shared/messages.js';

export type { Fold, FoldedSession, Taken } from '../../../../src/replication/refinement/history/fold.js';

/** A 2a: a batch, its digest, and the ballot. */
export interface Proposed {
  readonly ballot: Ballot;
  readonly batch: Uint8Array;
  readonly digest: Uint8Array;
}

/** The votes for a given digest, operation and ballot. `senders` are indices in the ballot's configuration. */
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

/** A digest that a quorum of a configuration chose. `batch` is set if exactly one proposed batch has that digest. */
interface Chosen {
  readonly configuration: number;
  readonly digest: Uint8Array;
  readonly batch: Uint8Array | undefined;
}

/** Evidence of two values where only one is allowed, or of a value that should not exist. */
export interface Conflict {
  readonly what: string;
  readonly opn: number;
  readonly one: unknown;
  readonly other: unknown;
}

export class RsmHistory extends ServiceHistory {
  declare readonly configuration: Configuration;
  /** 2a's by operation. */
  readonly proposals = new Map<number, Proposed[]>();
  /** 2b's by operation and ballot. */
  readonly votes = new Map<number, Ballotted[]>();
  /** 1b's by ballot, as `ballotText`. */
  readonly promises = new Map<string, Promised[]>();
  /** Digests for which a quorum voted in one ballot, by operation; more than one in a configuration is a conflict. */
  readonly chosenDigests = new Map<number, Chosen[]>();
  proposalConflict: Conflict | undefined;
  chosenConflict: Conflict | undefined;

  /** Records the packets sent in a change. */
  remember(sends: readonly Packet<RsmMessage>[]): void {
    this.appended = 0;
    for (const { source, message } of sends) {
      if (message.tag === 'read') this.ask(source, message);
      if (message.tag !== '1b' && message.tag !== '2a' && message.tag !== '2b') continue;
      const sender = this.indexAt(message.ballot, source);
      if (sender >= 0) this.#rememberFrom(sender, message);
    }
  }

  override rememberPosition(host: EndPoint, state: Replica): void {
    super.rememberPosition(host, state);
  }

  /** The members of a ballot's configuration, or of the latest configuration if that one has not started. */
  membersAt(ballot: Ballot): Membership['members'] {
    return (this.memberships[configurationIn(ballot) - 1] ?? (this.memberships.at(-1) as Membership)).members;
  }

  /** The index of `address` in a ballot's configuration, or -1 for a non-member. */
  indexAt(ballot: Ballot, address: EndPoint): number {
    return this.membersAt(ballot).findIndex((member) => member.address === address);
  }

  /** The 2a of a ballot and operation. */
  proposed(opn: number, ballot: Ballot): Proposed | undefined {
    return this.proposals.get(opn)?.find((p) => sameBallot(p.ballot, ballot));
  }

  #rememberFrom(sender: number, m: Message<'1b' | '2a' | '2b'>): void {
    if (m.tag === '1b') listed(this.promises, ballotText(m.ballot), { sender, message: m });
    else if (m.tag === '2a') this.#propose(m);
    else this.#vote(sender, m);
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

  /** Folds in the newly chosen batches. A configuration's choices are void from the start of the next configuration. */
  #fold(): void {
    for (;;) {
      const opn = this.folds.length - 1;
      const before = this.folds[opn] as Fold;
      const { configuration } = before.membership;
      const next = this.chosenDigests.get(opn)?.find((chosen) => chosen.configuration === configuration)?.batch;
      if (next === undefined) return;
      this.append(next);
    }
  }

  /** The proposed batch with a chosen digest. Records a conflict unless there is exactly one. */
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

/** Ballot order for the checks, implemented independently of the order that host and protocol share. */
export const ballotOrder = (a: Ballot, b: Ballot): number => a.seqno - b.seqno || a.proposer - b.proposer;

/** A ballot's configuration, also implemented independently. */
export const configurationIn = (b: Ballot): number => Math.trunc(b.seqno / 0x1_0000_0000) + 1;

/** Ballot equality for the checks. */
export const sameBallot = (a: Ballot, b: Ballot): boolean => a.seqno === b.seqno && a.proposer === b.proposer;

/** A ballot as a key. */
export const ballotText = (b: Ballot): string => `${b.seqno}.${b.proposer}`;

/** An IronRSM cluster with its history. */
export type RsmCluster = Cluster<Replica, RsmMessage, RsmHistory>;

/** A change of such a cluster. */
export type RsmChange = Change<Replica, RsmMessage>;
