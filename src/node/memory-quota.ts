/**
 * Keeps a store's quota at the lowest memory limit of its replicas. The quota reaches the protocol as a logged input,
 * so no step depends on the heap of the process that executes or replays it (docs/nodes.md).
 */

import { codecOf } from '../network/codec/message-codec.js';
import { schema } from '../network/codec/schema.js';
import type { NodeHealth } from '../refinement/health.js';
import type { EndPoint } from '../spec/endpoint.js';
import { natMax } from '../spec/nat.js';
import { E } from '../spec/prelude.js';
import { QuotaRefusals } from './quota-refusals.js';
import { isVolumeLimit } from './storage/volume-limit.js';

/** They identify these messages on the out-of-band channel. */
const [fixedMagic, defaultMagic] = ['memory', 'budget'];

/** A joining node asks with its limit. A member answers with the size of its store, if that is larger. */
const [joinerMagic, storedMagic] = ['joiner', 'stored'];

const limitCodec = codecOf(schema((S) => S.struct({ magic: S.text(6), birth: S.nat, limitBytes: S.nat })));

const mebibyte = 2 ** 20;

/**
 * A quota with room above existing data. It is one byte more than a whole number of MiB. The quota is all that the log
 * keeps, and this byte lets a later leader tell it from the limit of a heap that has since been reduced.
 */
const roomAbove = (usedBytes: number): number => Math.ceil((1.5 * usedBytes) / mebibyte) * mebibyte + 1;
const isRoomAboveData = (quotaBytes: number): boolean => quotaBytes % mebibyte === 1;

/** The quota under a default limit, which must not make a store read-only that was writable. */
const quotaByDefault = (defaultBytes: number, { memory, size }: QuotaHealth): number => {
  const { limitBytes = natMax, usedBytes = size?.value === 0 ? 0 : undefined } = memory ?? {};
  // Some stores count their data only once they have a quota, so they first get one that refuses nothing.
  if (usedBytes === undefined) return natMax;
  // It outlasts deletions, because the application may write its data again.
  const isKept = isRoomAboveData(limitBytes) && limitBytes <= 4 * Math.max(defaultBytes, usedBytes);
  if (isKept) return Math.max(defaultBytes, limitBytes);
  if (1.5 * usedBytes <= defaultBytes) return defaultBytes;
  return Math.max(defaultBytes, Math.min(isVolumeLimit(limitBytes) ? natMax : limitBytes, roomAbove(usedBytes)));
};

/** `limit`, or the volume's if that is lower. Unlike a default, it also applies to a store that is larger. */
const withinVolume = (limit: MemoryLimit, health: QuotaHealth): MemoryLimit => {
  const { bytes, isDefault, volumeBytes = natMax } = limit;
  const quota = isDefault ? quotaByDefault(bytes, health) : bytes;
  return volumeBytes < (isDefault && quota === natMax ? bytes : quota)
    ? { bytes: volumeBytes, isDefault: false }
    : limit;
};

type QuotaHealth = Pick<NodeHealth, 'members' | 'joining' | 'leader' | 'memory' | 'size' | 'clusterNodes'>;

/** How much a process can store. */
export interface MemoryLimit {
  readonly bytes: number;
  /** Whether it comes from the memory budget, and not from `--max-memory`. */
  readonly isDefault: boolean;
  /** The largest store that the volume of its data directory has room for. It changes while the node runs. */
  readonly volumeBytes?: number | undefined;
  /** A lower limit that applies before a protocol version. */
  readonly before?: { readonly version: number; readonly bytes: number };
}

/** The limit under the `active` protocol version. A joiner is at version 1 until it has the cluster's state. */
export const limitUnder = ({ bytes, isDefault, before, volumeBytes }: MemoryLimit, active: number): MemoryLimit => ({
  bytes: before !== undefined && active > 1 && active < before.version ? before.bytes : bytes,
  isDefault,
  ...(volumeBytes !== undefined && { volumeBytes }),
});

/** The limit that a node states in the bootstrap, when the store is empty. */
export const foundingLimit = (limit: MemoryLimit, version: number): Pick<MemoryLimit, 'bytes' | 'isDefault'> => {
  const { bytes, isDefault } = withinVolume(limitUnder(limit, version), {});
  return { bytes, isDefault };
};

/** A store's quota, for its operators. */
export interface QuotaStatus {
  readonly limitBytes: number;
  readonly usedBytes: number;
  /** Whether the store refuses writes. */
  readonly isReached: boolean;
  /** The replica whose limit determines the quota, and that limit. Absent until that replica has reported. */
  readonly lowest?: { readonly node: EndPoint; readonly bytes: number };
  /** The replicas that have asked to join with a limit below `usedBytes`. */
  readonly smallJoiners?: readonly { readonly node: EndPoint; readonly bytes: number }[];
}

/** A second on a real node. */
const ticksPerRound = 10;

/** The dependencies of a `MemoryQuota`. */
export interface QuotaParts {
  readonly me: EndPoint;
  /** The cluster ID. */
  readonly birth: number;
  readonly limit: MemoryLimit;
  /** The limits that the other members stated in the bootstrap. */
  readonly peerLimits?: ReadonlyMap<EndPoint, MemoryLimit | undefined> | undefined;
  /** `undefined` until the node uses a protocol version that has a quota. */
  readonly health: () => QuotaHealth | undefined;
  readonly send: (target: EndPoint, message: Uint8Array) => void;
  readonly offer: (limitBytes: number) => void;
  /** The nodes to ask whether the store fits; none once this node is a voting member. */
  readonly joinsVia?: () => readonly EndPoint[];
  readonly onStoreTooLarge?: ((usedBytes: number, limitBytes: number) => void) | undefined;
}

/** One node's part. Its owner calls `tick` about ten times a second. */
export class MemoryQuota {
  readonly #parts: QuotaParts;
  /** The other replicas, with the limit that each reported last. */
  #limits: Map<EndPoint, MemoryLimit | undefined>;
  /** The limits of the replicas that were too small when they asked to join. */
  readonly #smallJoiners = new Map<EndPoint, number>();
  readonly #refusals = new QuotaRefusals();
  #idleTicks = 0;
  #volumeBytes = natMax;
  #isTooSmall = false;

  constructor(parts: QuotaParts) {
    this.#parts = parts;
    this.#limits = new Map(parts.peerLimits);
  }

  /** Whether the store has the quota that the limits of all replicas give, or supports none. */
  get isSettled(): boolean {
    const known = this.#parts.health();
    if (known?.memory === undefined) return true;
    return ![...this.#limits.values()].includes(undefined) && this.#lowest(known).quota === known.memory.limitBytes;
  }

  /** Handles an out-of-band message. Returns `false` if it is not about memory. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const decoded = limitCodec.decode(bytes);
    if (E.isLeft(decoded)) return false;
    const { magic, birth, limitBytes } = decoded.right;
    if (magic === joinerMagic || magic === storedMagic) {
      if (birth === this.#parts.birth) this.#compareWithStore(source, magic, limitBytes);
      return true;
    }
    if (magic !== fixedMagic && magic !== defaultMagic) return false;
    if (birth === this.#parts.birth && this.#smallJoiners.get(source) !== limitBytes) this.#smallJoiners.delete(source);
    // The reserve on a full volume does not last long under a store that keeps growing.
    if (isVolumeLimit(limitBytes) && limitBytes < (this.#limits.get(source)?.bytes ?? 0)) this.#idleTicks = 0;
    if (birth === this.#parts.birth && this.#limits.has(source))
      this.#limits.set(source, { bytes: limitBytes, isDefault: magic === defaultMagic });
    return true;
  }

  #compareWithStore(source: EndPoint, magic: string, bytes: number): void {
    const { birth, limit, health, send, joinsVia, onStoreTooLarge } = this.#parts;
    if (magic === joinerMagic) {
      const { members = [], joining = [], leader, clusterNodes, memory: { usedBytes = 0 } = {} } = health() ?? {};
      this.#smallJoiners.delete(source);
      // Without a leader, each member holds data of its own.
      if (leader === undefined || usedBytes <= bytes) return;
      const isReplica = [...members, ...joining].includes(source);
      if (isReplica) this.#smallJoiners.set(source, bytes);
      // A new node is warned before `member add`, unless it may be meant for another group.
      if (isReplica || clusterNodes === undefined)
        send(source, limitCodec.encode({ magic: storedMagic, birth, limitBytes: usedBytes }));
    } else if (!this.#isTooSmall && joinsVia?.().includes(source) === true) {
      this.#isTooSmall = true;
      onStoreTooLarge?.(bytes, Math.min(limit.bytes, limit.volumeBytes ?? natMax));
    }
  }

  /** Like `tick`, but it does not wait for the next round. */
  tickNow(): void {
    this.#idleTicks = 0;
    this.tick();
  }

  tick(): void {
    this.#refusals.tick();
    const { bytes, volumeBytes = natMax } = this.#parts.limit;
    if (--this.#idleTicks > 0 && volumeBytes >= this.#volumeBytes) return;
    this.#volumeBytes = volumeBytes;
    const { me, birth, health, send, offer } = this.#parts;
    for (const contact of this.#parts.joinsVia?.() ?? [])
      send(contact, limitCodec.encode({ magic: joinerMagic, birth, limitBytes: Math.min(bytes, volumeBytes) }));
    const known = health();
    if (known === undefined) return;
    const limit = withinVolume(this.#parts.limit, known);
    const { members = [], leader, memory } = known;
    const current = memory?.limitBytes ?? natMax;
    // A store is unprotected until its first quota, so that one is offered on every tick.
    if (memory === undefined || current < natMax || current === limit.bytes) this.#idleTicks = ticksPerRound;
    if (memory === undefined) return;
    // Without a leader, each member holds data of its own.
    const replicas = leader === undefined ? [] : members.filter((member) => member !== me);
    this.#limits = new Map(replicas.map((replica) => [replica, this.#limits.get(replica)]));
    const magic = limit.isDefault ? defaultMagic : fixedMagic;
    for (const replica of replicas) send(replica, limitCodec.encode({ magic, birth, limitBytes: limit.bytes }));
    if (leader !== undefined && leader.address !== me) return;
    // A replica that has not reported may be the smallest, and could not return to a store that grew meanwhile.
    const isAllKnown = ![...this.#limits.values()].includes(undefined);
    const quota = Math.min(this.#lowest(known).quota, isAllKnown ? natMax : current);
    if (quota !== memory.limitBytes) offer(quota);
  }

  /** `undefined` while the store has no quota. */
  statusOf(health: QuotaHealth): QuotaStatus | undefined {
    const { limitBytes = natMax, usedBytes = 0 } = health.memory ?? {};
    if (limitBytes >= natMax) return undefined;
    const { quota, ...lowest } = this.#lowest(health);
    const smallJoiners = [...(health.members ?? []), ...(health.joining ?? [])].flatMap((node) => {
      const bytes = this.#smallJoiners.get(node) ?? Infinity;
      return bytes < usedBytes ? [{ node, bytes }] : [];
    });
    return {
      ...(smallJoiners.length > 0 && { smallJoiners }),
      limitBytes,
      usedBytes,
      isReached: this.#refusals.observe({ ...health.memory, limitBytes, usedBytes }),
      ...(quota === limitBytes && { lowest }),
    };
  }

  /** Among equals the first address counts, so that all replicas name the same one. */
  #lowest(health: QuotaHealth): { readonly node: EndPoint; readonly bytes: number; readonly quota: number } {
    const allowedBy = (node: EndPoint, { bytes, isDefault }: MemoryLimit) => ({
      node,
      bytes,
      quota: isDefault ? quotaByDefault(bytes, health) : bytes,
    });
    return [...this.#limits]
      .flatMap(([node, limit]) => (limit === undefined ? [] : [allowedBy(node, limit)]))
      .reduce(
        (a, b) => ((a.quota - b.quota || a.bytes - b.bytes || (a.node < b.node ? -1 : 1)) < 0 ? a : b),
        allowedBy(this.#parts.me, withinVolume(this.#parts.limit, health)),
      );
  }
}
