/**
 * How the members of a cluster agree on a new protocol version (docs/adr/0032-protocol-versions.md).
 *
 * There are two phases. A node that sees all members support a version first pins its data directory, so that older
 * builds refuse it. The version is agreed once all members are pinned. With one phase, an operator could roll a member
 * back just after it advertised the version, and an old build would then take part in a cluster that has switched.
 */
import { hash } from 'node:crypto';
import { codecOf } from '../../network/codec/message-codec.js';
import { schema } from '../../network/codec/schema.js';
import { baseVersion } from '../../refinement/versions.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';

/**
 * The versions that a node reports to its peers. Builds without this message drop it, and so count as supporting
 * version 1.
 */
export interface Advertisement {
  /** Distinguishes this message from the bootstrap messages, which share the channel. */
  readonly magic: string;
  readonly birth: number;
  readonly supported: number;
  readonly pinned: number;
  readonly agreed: number;
  /** A digest of the sender's member list. */
  readonly members: string;
}

const magic = 'versions';

/** This message can never change: every later build must be able to talk to every earlier one about versions. */
export const advertisementCodec = codecOf(
  schema<Advertisement>((S) => {
    const version = S.int(baseVersion, 2 ** 32 - 1);
    return S.struct<Advertisement>({
      magic: S.text(magic.length),
      birth: S.nat,
      supported: version,
      pinned: version,
      agreed: version,
      members: S.text(64),
    });
  }),
);

/** The versions that a node stores. */
export type AgreedVersions = Pick<Advertisement, 'pinned' | 'agreed'>;

/** What a `VersionAgreement` needs. */
export interface AgreementParts {
  readonly me: EndPoint;
  /** The version of this build. */
  readonly current: number;
  /**
   * The highest version that this node proposes, at most `current`. If it is 1, the node sends no advertisements until
   * its data directory is pinned to a higher version.
   */
  readonly proposed: number;
  /** A version that every member is known to support, so that it needs no agreement. */
  readonly versionMin?: number | undefined;
  readonly stored: AgreedVersions;
  /** The nodes in the cluster configuration. */
  readonly contacts: readonly EndPoint[];
  /** The members as the system knows them now. */
  readonly members: () => readonly EndPoint[];
  readonly send: (target: EndPoint, message: Uint8Array) => void;
  /** Makes the versions durable before they are advertised. Returns `false` if the disk failed. */
  readonly store: (versions: AgreedVersions) => boolean;
  readonly onAgreed: (version: number) => void;
  /** `peer` reports that the cluster uses a version above `current`. Called once; the agreement has stopped. */
  readonly onTooOld: (version: number, peer: EndPoint) => void;
  /** Called once if `peer` keeps sending under a version below the agreed one. */
  readonly onOutdatedPeer: (peer: EndPoint, version: number) => void;
}

/** An advertisement expires after this many ticks, because its sender may have been replaced by another build. */
const freshTicks = 3;

/**
 * A peer is reported as outdated once it has used an old version in this many ticks. A peer that merely missed the
 * agreement catches up sooner.
 */
const outdatedTicks = 3;

/** Bounds the memory, and the replies per tick, that senders of outdated datagrams can cause. */
const laggardsMax = 256;

const digestOf = (members: readonly EndPoint[]): string => hash('sha256', members.toSorted().join(), 'base64');

/** Runs the agreement on one node. Its owner calls `tick` about once a second. */
export class VersionAgreement {
  readonly #parts: AgreementParts;
  #versions: AgreedVersions;
  /** The cluster ID; `undefined` before `start` and after `stop`. */
  #birth: number | undefined;
  #tick = 0;
  readonly #heard = new Map<EndPoint, { readonly advertisement: Advertisement; readonly tick: number }>();
  /** Peers that sent under an older version: the last tick in which they did, and in how many ticks. */
  readonly #laggards = new Map<EndPoint, { readonly tick: number; readonly ticks: number }>();

  constructor(parts: AgreementParts) {
    this.#parts = parts;
    this.#versions = parts.stored;
  }

  get versions(): AgreedVersions {
    return this.#versions;
  }

  /** The members that are not known to support the version that this node proposes. Empty once it is agreed. */
  get waitingFor(): readonly EndPoint[] {
    const { me, proposed } = this.#parts;
    if (this.#versions.agreed >= proposed) return [];
    const members = this.#parts.members();
    const digest = digestOf(members);
    return members.filter((member) => member !== me && (this.#of(member, digest)?.supported ?? baseVersion) < proposed);
  }

  /**
   * Adopts the version on which the members agreed in the bootstrap. It needs no pins: a member that is rolled back
   * before it has stored the version has taken no step, and the version in the datagrams keeps it out.
   */
  adopt(version: number): void {
    const { pinned, agreed } = this.#versions;
    if (version > agreed) this.#raise({ pinned: Math.max(pinned, version), agreed: version });
  }

  /** The node has joined the cluster with this ID. */
  start(birth: number): void {
    this.#birth = birth;
    this.tick();
  }

  stop(): void {
    this.#birth = undefined;
  }

  tick(): void {
    this.#tick++;
    for (const [peer, { tick }] of this.#heard) if (this.#tick - tick > freshTicks) this.#heard.delete(peer);
    for (const [peer, { tick }] of this.#laggards) if (this.#tick - tick > 60) this.#laggards.delete(peer);
    this.#advance(this.#parts.versionMin ?? baseVersion);
    this.#broadcast();
  }

  /** Handles a control channel message. Returns `false` if it is not an advertisement. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const decoded = advertisementCodec.decode(bytes);
    if (E.isLeft(decoded) || decoded.right.magic !== magic) return false;
    const advertisement = decoded.right;
    if (advertisement.birth !== this.#birth || !this.#peers().includes(source)) return true;
    if (advertisement.agreed > this.#parts.current) {
      this.stop();
      this.#parts.onTooOld(advertisement.agreed, source);
      return true;
    }
    if (advertisement.agreed >= this.#versions.agreed) this.#laggards.delete(source);
    const isNew = !this.#heard.has(source);
    this.#heard.set(source, { advertisement, tick: this.#tick });
    if (this.#advance(advertisement.agreed)) this.#broadcast();
    else if (isNew) this.#advertiseTo([source]);
    return true;
  }

  /**
   * Handles a datagram that `source` sent under `version`, which is below the agreed one. The sender may be a joining
   * node that broadcasts do not reach yet, so it gets an advertisement directly. It then either adopts the agreed
   * version, or learns that its build is too old.
   */
  lags(source: EndPoint, version: number): void {
    const known = this.#laggards.get(source);
    if (known?.tick === this.#tick || (known === undefined && this.#laggards.size >= laggardsMax)) return;
    const ticks = (known?.ticks ?? 0) + 1;
    this.#laggards.set(source, { tick: this.#tick, ticks });
    this.#advertiseTo([source]);
    if (ticks === outdatedTicks) this.#parts.onOutdatedPeer(source, version);
  }

  /** Raises the versions as far as the advertisements allow, and at least to `reported`. Returns `true` on a change. */
  #advance(reported: number): boolean {
    if (this.#birth === undefined) return false;
    const { me, proposed } = this.#parts;
    const before = this.#versions;
    let agreed = Math.max(before.agreed, reported);
    let pinned = Math.max(before.pinned, agreed);
    const members = proposed > agreed ? this.#parts.members() : [];
    if (members.includes(me)) {
      const digest = digestOf(members);
      const others = members.filter((member) => member !== me).map((member) => this.#of(member, digest));
      pinned = Math.max(pinned, Math.min(proposed, ...others.map((other) => other?.supported ?? baseVersion)));
      agreed = Math.max(agreed, Math.min(pinned, ...others.map((other) => other?.pinned ?? baseVersion)));
    }
    if (pinned === before.pinned && agreed === before.agreed) return false;
    return this.#raise({ pinned, agreed });
  }

  /** Returns `false` if the disk failed. */
  #raise(versions: AgreedVersions): boolean {
    const { store, onAgreed } = this.#parts;
    const before = this.#versions;
    if (!store(versions)) {
      this.stop();
      return false;
    }
    this.#versions = versions;
    if (versions.agreed > before.agreed) onAgreed(versions.agreed);
    return true;
  }

  /**
   * A member's advertisement, if that member has the same member list as this node. If this node lags, it may not know
   * of a new member with an old build, and would otherwise agree on a version that the new member does not support.
   */
  #of(member: EndPoint, digest: string): Advertisement | undefined {
    const advertisement = this.#heard.get(member)?.advertisement;
    return advertisement?.members === digest ? advertisement : undefined;
  }

  #peers(): readonly EndPoint[] {
    const { me, contacts, members } = this.#parts;
    return [...new Set([...members(), ...contacts])].filter((peer) => peer !== me);
  }

  #broadcast(): void {
    if (this.#supported > baseVersion) this.#advertiseTo(this.#peers());
  }

  get #supported(): number {
    return Math.max(this.#parts.proposed, this.#versions.pinned);
  }

  #advertiseTo(targets: readonly EndPoint[]): void {
    const birth = this.#birth;
    const supported = this.#supported;
    if (birth === undefined || supported === baseVersion) return;
    const { pinned, agreed } = this.#versions;
    const members = digestOf(this.#parts.members());
    const message = advertisementCodec.encode({ magic, birth, supported, pinned, agreed, members });
    for (const target of targets) this.#parts.send(target, message);
  }
}
