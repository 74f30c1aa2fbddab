/**
 * Whom a member of a cluster believes: other members only in the birth that it takes part in, and only in the life that
 * belongs to it (src/birth/README.md). So nobody counts who has forgotten what he promised.
 */
import type { EndPoint } from '../spec/endpoint.js';
import type { DatagramDrop } from './counters.js';
import { clusterIdOf, type FrameHead, frameHeadOf, isSpokenBy, isSpokenIn, outsider, speakerIn } from './frame.js';

/** What datagrams name until the cluster agrees on a later protocol version. IronRSM's ballots name its own. */
export const firstConfiguration = 1;

/** What a member takes part in. */
export interface Standing {
  /** The protocol version that the members have agreed on, below 2^32. Members that differ do not hear each other. */
  readonly configuration: number;
  readonly birth: number;
  /** The life of each member that belongs to the birth. */
  readonly lives: ReadonlyMap<EndPoint, number>;
  /** Whether everybody is heard in any life of this birth: their system itself lets others in, and knows them. */
  readonly hearsAllLives?: boolean;
}

/** Judges who speaks in a datagram. Until a birth is known nothing of the system is heard. */
export class Membership {
  readonly #clusterId: number;
  readonly #outsider: FrameHead;
  /** Of a client that was answered in this birth. */
  #client: FrameHead;
  #standing: Standing | undefined;
  #heads = new Map<EndPoint, FrameHead>();
  /** Those that came later and were not heard since. */
  readonly #admitted = new Set<EndPoint>();
  /** Whether clients are heard no longer. */
  isStopping = false;
  /** Called for each datagram of a node of this cluster that uses a protocol version below the agreed one. */
  onOlderVersion: (source: EndPoint, version: number) => void = () => undefined;

  constructor(clusterName: string) {
    this.#clusterId = clusterIdOf(clusterName);
    this.#outsider = frameHeadOf(this.#clusterId, outsider);
    this.#client = this.#outsider;
  }

  /** From now on members are heard in `standing` only. */
  enter(standing: Standing): void {
    const { configuration, birth, lives } = standing;
    this.#standing = standing;
    this.#client = frameHeadOf(this.#clusterId, { configuration, birth, life: outsider.life });
    this.#heads = new Map(
      [...lives].map(([member, life]) => [member, frameHeadOf(this.#clusterId, { configuration, birth, life })]),
    );
  }

  /** The members have agreed on a later protocol version. They keep the lives in which they are known. */
  raiseVersion(configuration: number): void {
    if (this.#standing === undefined) return;
    const raised = (head: FrameHead): FrameHead => frameHeadOf(this.#clusterId, { ...speakerIn(head), configuration });
    this.#standing = { ...this.#standing, configuration };
    this.#client = raised(this.#client);
    this.#heads = new Map([...this.#heads].map(([member, head]) => [member, raised(head)]));
  }

  /**
   * `member` belongs to the birth by now: in the life in which it speaks next, and no other. So somebody who forgot
   * what he was told is not taken for him who was told it.
   */
  admit(member: EndPoint): void {
    if (!this.#heads.has(member)) this.#admitted.add(member);
  }

  /** Whether it is known whom to believe. */
  get knowsBirth(): boolean {
    return this.#standing !== undefined;
  }

  /** Why a datagram that `readFrame` let pass is not heard; `undefined` where it is. */
  objectionTo(source: EndPoint, datagram: Uint8Array): DatagramDrop | undefined {
    const standing = this.#standing;
    if (standing === undefined) return 'droppedBirth';
    if (this.#admitted.has(source)) this.#meet(source, datagram);
    const member = this.#heads.get(source);
    if (isSpokenBy(datagram, member ?? this.#client)) return undefined;
    // Whoever has no life is no member.
    const hasLife = standing.hearsAllLives === true && !isSpokenBy(datagram, this.#client);
    if (hasLife && isSpokenIn(datagram, member ?? this.#client)) return undefined;
    if (member === undefined && isSpokenBy(datagram, this.#outsider)) return undefined;
    const { configuration, birth, life } = speakerIn(datagram);
    if (birth !== standing.birth) return 'droppedBirth';
    if (configuration === standing.configuration) return 'droppedLife';
    if (configuration < firstConfiguration || configuration > standing.configuration) return 'droppedConfiguration';
    // A client repeats the version of its first reply for as long as it lives.
    if (member === undefined && life === outsider.life) return undefined;
    this.onOlderVersion(source, configuration);
    return 'droppedConfiguration';
  }

  /** Whether what `objectionTo` let pass comes from a client, and is to be dropped since this node stops. */
  turnsAway(datagram: Uint8Array): boolean {
    return this.isStopping && speakerIn(datagram).life === outsider.life;
  }

  /** Who came later is known by its life from now on, if it speaks in one. */
  #meet(source: EndPoint, datagram: Uint8Array): void {
    if (!isSpokenIn(datagram, this.#client) || isSpokenBy(datagram, this.#client)) return;
    this.#admitted.delete(source);
    this.#heads.set(source, frameHeadOf(this.#clusterId, speakerIn(datagram)));
  }

  /** Whether `source` is a client that believes in another birth: nobody else will tell it. */
  isAstray(source: EndPoint): boolean {
    return this.#standing !== undefined && !this.#heads.has(source);
  }
}
