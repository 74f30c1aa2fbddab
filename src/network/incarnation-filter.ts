/**
 * Filters a member's incoming datagrams by cluster ID (`birth`) and incarnation ID (`life`); see
 * src/node/bootstrap/README.md. Otherwise a member that lost its state, and with it its promises, could still count
 * toward a quorum.
 */
import type { EndPoint } from '../spec/endpoint.js';
import type { DatagramDrop } from './counters.js';
import { clusterIdOf, type FrameHead, frameHeadOf, isSpokenBy, isSpokenIn, outsider, speakerIn } from './frame.js';

/**
 * The protocol version in datagrams until the cluster agrees on a later one. Despite its name, a datagram's
 * `configuration` does not follow membership changes. Journals and traces store this constant as their configuration
 * number.
 */
export const firstConfiguration = 1;

/** A member's view of its cluster: the protocol version, the cluster ID (`birth`) and the incarnation IDs. */
export interface MembershipStatus {
  /** The agreed protocol version, below 2^32. Members with different values drop each other's datagrams. */
  readonly configuration: number;
  readonly birth: number;
  /** The accepted incarnation ID of each member. */
  readonly lives: ReadonlyMap<EndPoint, number>;
  /** Whether to accept any incarnation ID with this cluster ID, because the protocol tracks incarnations itself. */
  readonly hearsAllLives?: boolean;
}

/** Checks the sender identity of datagrams. It accepts no protocol messages until the cluster ID is known. */
export class IncarnationFilter {
  readonly #clusterId: number;
  readonly #outsider: FrameHead;
  /** The header of a client that has learned this cluster ID. */
  #client: FrameHead;
  #standing: MembershipStatus | undefined;
  #heads = new Map<EndPoint, FrameHead>();
  /** Members added after bootstrap whose incarnation ID is not known yet. */
  readonly #admitted = new Set<EndPoint>();
  /** Nodes whose datagrams are dropped, because their release is too old. */
  readonly ignored = new Set<EndPoint>();
  /** Set during shutdown, to drop new messages from clients. */
  isStopping = false;
  /** Called for each datagram of a node of this cluster that uses a protocol version below the agreed one. */
  onOlderVersion: (source: EndPoint, version: number) => void = () => undefined;

  constructor(clusterName: string) {
    this.#clusterId = clusterIdOf(clusterName);
    this.#outsider = frameHeadOf(this.#clusterId, outsider);
    this.#client = this.#outsider;
  }

  /** Starts accepting datagrams that match `standing`. */
  enter(standing: MembershipStatus): void {
    const { configuration, birth, lives } = standing;
    this.#standing = standing;
    this.#client = frameHeadOf(this.#clusterId, { configuration, birth, life: outsider.life });
    this.#heads = new Map(
      [...lives].map(([member, life]) => [member, frameHeadOf(this.#clusterId, { configuration, birth, life })]),
    );
  }

  /** Switches to a later protocol version that the members have agreed on. Their incarnation IDs stay the same. */
  raiseVersion(configuration: number): void {
    if (this.#standing === undefined) return;
    const raised = (head: FrameHead): FrameHead => frameHeadOf(this.#clusterId, { ...speakerIn(head), configuration });
    this.#standing = { ...this.#standing, configuration };
    this.#client = raised(this.#client);
    this.#heads = new Map([...this.#heads].map(([member, head]) => [member, raised(head)]));
  }

  /**
   * Admits a member that was added after bootstrap, and pins the incarnation ID of its next datagram. If it later loses
   * its state, its new incarnation is then not mistaken for the old one.
   */
  admit(member: EndPoint): void {
    if (!this.#heads.has(member)) this.#admitted.add(member);
  }

  /** Whether the cluster ID is known. */
  get knowsBirth(): boolean {
    return this.#standing !== undefined;
  }

  /** The reason to drop a datagram that `readFrame` accepted, or `undefined` to keep it. */
  objectionTo(source: EndPoint, datagram: Uint8Array): DatagramDrop | undefined {
    const standing = this.#standing;
    if (standing === undefined) return 'droppedBirth';
    if (this.ignored.has(source)) return 'droppedConfiguration';
    if (this.#admitted.has(source)) this.#meet(source, datagram);
    const member = this.#heads.get(source);
    if (isSpokenBy(datagram, member ?? this.#client)) return undefined;
    // A sender without an incarnation ID is a client, even at a member's address.
    const hasLife = standing.hearsAllLives === true && !isSpokenBy(datagram, this.#client);
    if (hasLife && isSpokenIn(datagram, member ?? this.#client)) return undefined;
    if (member === undefined && isSpokenBy(datagram, this.#outsider)) return undefined;
    const { configuration, birth, life } = speakerIn(datagram);
    if (birth !== standing.birth) return 'droppedBirth';
    if (configuration === standing.configuration) return 'droppedLife';
    if (configuration < firstConfiguration || configuration > standing.configuration) return 'droppedConfiguration';
    // Accept an older version from a client, which keeps sending the version that it saw in its first reply.
    if (member === undefined && life === outsider.life) return undefined;
    this.onOlderVersion(source, configuration);
    return 'droppedConfiguration';
  }

  /** Whether to drop a datagram that `objectionTo` accepted, because it is a client's and this node is stopping. */
  turnsAway(datagram: Uint8Array): boolean {
    return this.isStopping && speakerIn(datagram).life === outsider.life;
  }

  /** Pins the incarnation ID of an admitted member, if the datagram has one and matches the cluster ID and version. */
  #meet(source: EndPoint, datagram: Uint8Array): void {
    if (!isSpokenIn(datagram, this.#client) || isSpokenBy(datagram, this.#client)) return;
    this.#admitted.delete(source);
    this.#heads.set(source, frameHeadOf(this.#clusterId, speakerIn(datagram)));
  }

  /**
   * Whether to reply to `source` if it sends a wrong cluster ID or wire version. That holds for any sender but a known
   * member, once this node knows the cluster ID. A client cannot learn of the mismatch in any other way.
   */
  isAstray(source: EndPoint): boolean {
    return this.#standing !== undefined && !this.#heads.has(source);
  }
}
