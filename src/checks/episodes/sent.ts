/** The set of sent packets of one behavior. Encoding each packet twice would cost more than the protocol's steps. */
import { SentPackets } from '../../protocol/sent-packets.js';
import type { Tagged } from '../../refinement/cluster/cluster.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';

export class LazySentPackets<M extends Tagged> extends SentPackets<M> {
  readonly #objects = new Set<Packet<M>>();
  readonly #unindexed: Packet<M>[] = [];
  /** While it is set, every packet counts as new, and is encoded only if an invariant reads the set. */
  isLazy = false;

  override add(packet: Packet<M>): boolean {
    this.#objects.add(packet);
    if (!this.isLazy) return super.add(packet);
    this.#unindexed.push(packet);
    return true;
  }

  override has(packet: Packet<M>): boolean {
    if (this.#objects.has(packet)) return true;
    this.#index();
    return super.has(packet);
  }

  override get size(): number {
    this.#index();
    return super.size;
  }

  override packets(): Iterable<Packet<M>> {
    this.#index();
    return super.packets();
  }

  override tagged<T extends M['tag']>(tag: T): readonly Packet<M & { readonly tag: T }>[] {
    this.#index();
    return super.tagged(tag);
  }

  override from(source: EndPoint): readonly Packet<M>[] {
    this.#index();
    return super.from(source);
  }

  #index(): void {
    for (const packet of this.#unindexed.splice(0)) super.add(packet);
  }
}
