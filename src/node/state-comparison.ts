/**
 * Compares a replica's state with those of its peers, for a system whose own messages carry no digests
 * (docs/adr/0012-replicas-compare-themselves.md). Only digests of the same position are compared.
 */

import { valueDigest } from '../protocol/maps/value-digest.js';
import { sampleOf } from '../protocol/values/sample.js';
import type { ReplicaState } from '../refinement/running-service.js';
import type { Violation } from '../spec/check.js';
import type { EndPoint } from '../spec/endpoint.js';
import { digestIn, encodeDigest } from './digest-message.js';
import { outvoted } from './outvoted.js';

/** The log's time between two digests of a busy replica. */
const periodMs = 100;
const positionsMax = 256;
const ticksPerResend = 10;

const turnOf = ({ timeMs }: ReplicaState): number => Math.floor(timeMs / periodMs);

/** The dependencies of a `StateComparison`. */
export interface ComparisonParts {
  /** The cluster ID. */
  readonly birth: number;
  /** The other replicas. */
  readonly peers: readonly EndPoint[];
  readonly replica: () => ReplicaState | undefined;
  readonly send: (target: EndPoint, message: Uint8Array) => void;
}

/** One replica's part. */
export class StateComparison {
  readonly #parts: ComparisonParts;
  readonly #digests = new Map<number, { own?: number; readonly ofPeers: Map<EndPoint, number> }>();
  #turn = -1;
  #positionAtTick = -1;
  #idleTicks = 0;

  constructor(parts: ComparisonParts) {
    this.#parts = parts;
  }

  /** Handles an out-of-band message. Returns `false` if it is not the digest of a state. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const message = digestIn(bytes);
    if (message === undefined || message.report !== undefined) return false;
    const { birth, position, digest } = message;
    if (birth === this.#parts.birth && this.#parts.peers.includes(source))
      this.#at(position).ofPeers.set(source, digest);
    return true;
  }

  /** Followers apply up to the commit indexes that their leader announces, so most steps end at the same positions. */
  stepped(): void {
    const replica = this.#parts.replica();
    if (replica !== undefined && turnOf(replica) > this.#turn) this.#announce(replica);
  }

  /** Call it about ten times a second. Returns a violation once this replica cannot be in a majority. */
  tick(): Violation | undefined {
    const replica = this.#parts.replica();
    if (replica === undefined) return undefined;
    this.#idleTicks = replica.position === this.#positionAtTick ? this.#idleTicks + 1 : 0;
    this.#positionAtTick = replica.position;
    if (this.#idleTicks % ticksPerResend === 1) this.#announce(replica);
    for (const [position, { own, ofPeers }] of this.#digests) {
      const different = own === undefined ? 0 : [...ofPeers.values()].filter((digest) => digest !== own).length;
      if (2 * different <= this.#parts.peers.length) continue;
      return outvoted(`after ${position} requests, the state of this replica differs from that of ${different} others`);
    }
    return undefined;
  }

  #announce(replica: ReplicaState): void {
    const { birth, peers, send } = this.#parts;
    const { position, state } = replica;
    this.#turn = turnOf(replica);
    const known = this.#at(position);
    known.own ??= valueDigest(sampleOf(state, this.#turn), this.#turn);
    for (const peer of peers) send(peer, encodeDigest({ birth, position, digest: known.own }));
  }

  #at(position: number): { own?: number; readonly ofPeers: Map<EndPoint, number> } {
    const known = this.#digests.get(position) ?? { ofPeers: new Map() };
    this.#digests.set(position, known);
    if (this.#digests.size > positionsMax) this.#digests.delete(this.#digests.keys().next().value as number);
    return known;
  }
}
