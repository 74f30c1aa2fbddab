/** Matches the receives of a schedule to the packets that its hosts sent. */
import type { Codec } from '../../network/codec/codec.js';
import type { Tagged } from '../../refinement/cluster/cluster.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { type Origin, packetKey, type Received } from './schedule.js';

interface SentByHost {
  readonly target: EndPoint;
  readonly bytes: Uint8Array;
}

/** Indexes the hosts' packets by content, by sending step and by link. */
export class PacketsOfRun<M extends Tagged> {
  readonly #codec: Codec<M>;
  readonly #origin: 'first' | 'own';
  /** The step that sent a packet. */
  readonly #origins = new Map<string, Origin>();
  /** With `own`: the sends of a packet that no receive has been attributed to. */
  readonly #unclaimed = new Map<string, Origin[]>();
  readonly #sentIn = new Map<number, SentByHost[]>();
  /** By source and target, in the order of sending. */
  readonly #sentBetween = new Map<string, { readonly bytes: Uint8Array; readonly origin: Origin }[]>();
  readonly #tags = new WeakMap<Uint8Array, string>();

  /**
   * If several steps sent equal packets, `origin` selects the step to which a receive is attributed. `own` is the
   * latest that no other receive has, because hosts retransmit what was lost.
   */
  constructor(codec: Codec<M>, origin: 'first' | 'own') {
    this.#codec = codec;
    this.#origin = origin;
  }

  /** Step `step` of `source` sent a packet. */
  add(source: EndPoint, step: number, target: EndPoint, bytes: Uint8Array): void {
    const sent = this.#sentIn.get(step);
    const index = sent?.filter((s) => s.target === target).length ?? 0;
    if (sent === undefined) this.#sentIn.set(step, [{ target, bytes }]);
    else sent.push({ target, bytes });
    const origin = { step, index };
    const between = `${source} ${target}`;
    const earlier = this.#sentBetween.get(between);
    if (earlier === undefined) this.#sentBetween.set(between, [{ bytes, origin }]);
    else earlier.push({ bytes, origin });
    const key = packetKey(source, target, bytes);
    if (this.#origin === 'own' || !this.#origins.has(key)) this.#origins.set(key, origin);
    if (this.#origin === 'own') this.#unclaimed.getOrInsert(key, []).push(origin);
  }

  /**
   * Returns the exact packet if it was sent. Otherwise substitutes a packet with the same link and tag: from the same
   * position in the original step, or else the latest. These are DEMi's wildcards (Scott et al., NSDI 2016).
   */
  find({ source, bytes, origin }: Received, target: EndPoint): Received | undefined {
    const key = packetKey(source, target, bytes);
    const known = this.#unclaimed.get(key)?.pop() ?? this.#origins.get(key);
    if (known !== undefined) return { source, bytes, origin: known };
    if (origin === undefined) return undefined;
    const tag = this.#tagOf(bytes);
    const instead = this.#sentIn.get(origin.step)?.filter((sent) => sent.target === target)[origin.index];
    if (instead !== undefined && this.#tagOf(instead.bytes) === tag) return { source, bytes: instead.bytes, origin };
    const last = this.#sentBetween.get(`${source} ${target}`)?.findLast((sent) => this.#tagOf(sent.bytes) === tag);
    return last && { source, ...last };
  }

  #tagOf(bytes: Uint8Array): string | undefined {
    const known = this.#tags.get(bytes);
    if (known !== undefined) return known;
    const message = this.#codec.decode(bytes);
    if (E.isLeft(message)) return undefined;
    this.#tags.set(bytes, message.right.tag);
    return message.right.tag;
  }
}
