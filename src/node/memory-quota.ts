/**
 * Keeps a store's quota at the lowest memory limit of its replicas. The quota reaches the protocol as a logged input,
 * so no step depends on the heap of the process that executes or replays it (docs/memory.md).
 */
import { codecOf } from '../network/codec/message-codec.js';
import { schema } from '../network/codec/schema.js';
import type { NodeHealth } from '../refinement/health.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';

/** Keeps the message apart from the others on the aside channel. */
const magic = 'memory';

const limitCodec = codecOf(schema((S) => S.struct({ magic: S.text(magic.length), birth: S.nat, limitBytes: S.nat })));

/** A second on a real node. */
const ticksPerRound = 10;

/** What a `MemoryQuota` needs. */
export interface QuotaParts {
  readonly me: EndPoint;
  /** The cluster ID. */
  readonly birth: number;
  /** How much this process can store. */
  readonly limitBytes: number;
  /** `undefined` until the node uses a protocol version that has a quota. */
  readonly health: () => Pick<NodeHealth, 'members' | 'leader' | 'memory'> | undefined;
  readonly send: (target: EndPoint, message: Uint8Array) => void;
  readonly offer: (limitBytes: number) => void;
}

/** One node's part. Its owner calls `tick` about ten times a second. */
export class MemoryQuota {
  readonly #parts: QuotaParts;
  /** The other replicas, with the limit that each reported last. */
  #limits = new Map<EndPoint, number | undefined>();
  #idleTicks = 0;

  constructor(parts: QuotaParts) {
    this.#parts = parts;
  }

  /** Takes an aside message; `false` if it is not about memory. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const decoded = limitCodec.decode(bytes);
    if (E.isLeft(decoded) || decoded.right.magic !== magic) return false;
    const { birth, limitBytes } = decoded.right;
    if (birth === this.#parts.birth && this.#limits.has(source)) this.#limits.set(source, limitBytes);
    return true;
  }

  tick(): void {
    if (--this.#idleTicks > 0) return;
    const { me, birth, limitBytes, health, send, offer } = this.#parts;
    const known = health();
    if (known === undefined) return;
    const { members = [], leader, memory } = known;
    // A store is unprotected until its first quota, so that one is offered on every tick.
    if (memory === undefined || memory.limitBytes !== undefined) this.#idleTicks = ticksPerRound;
    if (memory === undefined) return;
    // Without a leader, each member holds data of its own.
    const replicas = leader === undefined ? [] : members.filter((member) => member !== me);
    this.#limits = new Map(replicas.map((replica) => [replica, this.#limits.get(replica)]));
    for (const replica of replicas) send(replica, limitCodec.encode({ magic, birth, limitBytes }));
    if (leader !== undefined && leader.address !== me) return;
    // A replica that has not reported may be the smallest, and could not return to a store that grew meanwhile.
    const others = [...this.#limits.values()].map((limit) => limit ?? memory.limitBytes ?? Infinity);
    const lowest = Math.min(limitBytes, ...others);
    if (lowest !== memory.limitBytes) offer(lowest);
  }
}
