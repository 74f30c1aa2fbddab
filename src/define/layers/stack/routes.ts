/** How the packets of a stack belong to its two layers. Protocol and host code both follow these rules. */
import { type Boot, bootSource } from '../../../spec/boot.js';
import type { Packet } from '../../../spec/packet.js';

interface Tagged {
  readonly tag: string;
}

/** One value for each layer of a stack. */
export interface Layers<U, L = U> {
  readonly upper: U;
  readonly lower: L;
}

/** One of the two layers. */
export type Side = keyof Layers<unknown>;

/** Both layers. The lower one comes first: if it is broken, the upper one is not to blame. */
export const sides: readonly Side[] = ['lower', 'upper'];

/** A message of the lower layer. The upper layer's messages are not wrapped, so its clients need not know the stack. */
export interface LowerMessage<M> {
  readonly tag: 'lower';
  readonly message: M;
}

/** The routing rules of one stack. */
export class Routes {
  readonly names: Layers<string>;
  readonly #callTag: string;
  readonly #returnTag: string;
  readonly #bothBoot: boolean;
  readonly #prefixed: Layers<Map<string, string>> = { upper: new Map(), lower: new Map() };

  constructor(
    names: Layers<string>,
    tags: { readonly callTag: string; readonly returnTag: string },
    bothBoot: boolean,
  ) {
    this.names = names;
    this.#callTag = tags.callTag;
    this.#returnTag = tags.returnTag;
    this.#bothBoot = bothBoot;
  }

  /** The stack's name for an action or a component of the layer `side`. It is cached, because every step asks. */
  prefixed(side: Side, name: string): string {
    const known = this.#prefixed[side].get(name);
    if (known !== undefined) return known;
    const prefixed = `${this.names[side]}.${name}`;
    this.#prefixed[side].set(name, prefixed);
    return prefixed;
  }

  /** Whether `message` is a call or a return of the object between the layers. */
  crosses({ tag }: Tagged): boolean {
    return tag === this.#callTag || tag === this.#returnTag;
  }

  /**
   * The layer that consumes `packet`. No layer consumes a call or a return from outside the node: a forged return
   * would mislead the upper layer, and a foreign call would change the object behind its back.
   */
  receiver({ source, target, message }: Packet<Tagged>): Side | undefined {
    if (message.tag === 'lower') return this.crosses((message as LowerMessage<Tagged>).message) ? undefined : 'lower';
    if (!this.crosses(message)) return 'upper';
    if (source !== target) return undefined;
    return message.tag === this.#callTag ? 'lower' : 'upper';
  }

  /** The layer that sends `packet`. */
  sender({ message: { tag } }: Packet<Tagged>): Side {
    return tag === 'lower' || tag === this.#returnTag ? 'lower' : 'upper';
  }

  /** `packet` as its layer sees it. */
  inner(packet: Packet<Tagged>): Packet<Tagged> {
    const { source, target, message } = packet;
    if (message.tag === 'lower') return { source, target, message: (message as LowerMessage<Tagged>).message };
    return message.tag === 'boot' && source === target ? { source: bootSource, target, message } : packet;
  }

  /** `packet` as the layer `side` sees it; `undefined` if that layer neither sends nor receives it. */
  seenBy(side: Side, packet: Packet<Tagged>): Packet<Tagged> | undefined {
    const receiver = this.receiver(packet);
    return receiver === side || (receiver !== undefined && this.crosses(packet.message))
      ? this.inner(packet)
      : undefined;
  }

  /** A message of the layer `side` as the stack sends it. */
  outer(side: Side, message: Tagged): Tagged {
    if (side === 'upper' || message.tag === this.#returnTag) return message;
    const wrapped: LowerMessage<Tagged> = { tag: 'lower', message };
    return wrapped;
  }

  /**
   * If `packet` boots the lower layer and the upper layer boots too: the message that the node then sends to itself.
   */
  upperBoot({ source, message }: Packet<Tagged>): Boot | undefined {
    if (!this.#bothBoot || source !== bootSource || message.tag !== 'lower') return undefined;
    let inner = message;
    while (inner.tag === 'lower') inner = (inner as LowerMessage<Tagged>).message;
    // Another seed, so that the layers do not generate the same random numbers.
    return { tag: 'boot', seed: ~(inner as Boot).seed >>> 0 };
  }
}
