/** Gives each owner its own share of a gateway's memory for requests, so that a stalled one blocks no other. */
import type { Gate } from '../../network/ports/memory/gate.js';
import { Pacer } from '../memory/paced-store.js';
import { ValueSizes } from '../memory/value-sizes.js';
import type { StoreSession } from '../store.js';
import type { ShardedStore, Shards } from './shards.js';

/** One connection's view of the owners. */
export interface Owners {
  readonly shards: Shards;
  /** The connection's own values. Another connection's large ones must not cost it rounds. */
  readonly sizes: ValueSizes;
  ordered(owner: number, onHeldBytes: (bytes: number) => void): StoreSession;
  unordered(owner: number): StoreSession;
}

/** A connection can drop values that it did not expect, so it forgets large ones sooner than the gates do. */
const connectionDecay = 3 / 4;

/** Returns the function that makes each connection's view. */
export const ownersOf = (store: ShardedStore, gate: Gate): (() => Owners) => {
  const { shards } = store;
  const sizes = new ValueSizes('until the first value');
  const pacers = new Map<number, Pacer>();
  const pacerOf = (owner: number): Pacer => {
    let pacer = pacers.get(owner);
    if (pacer === undefined) {
      pacer = new Pacer(store, gate.share(shards.count), sizes, () => shards.outageAt(owner));
      pacers.set(owner, pacer);
    }
    return pacer;
  };
  const ordered: Owners['ordered'] = (owner, onHeldBytes) => pacerOf(owner).paced(store.session(onHeldBytes));
  const unordered: Owners['unordered'] = (owner) => pacerOf(owner).paced(shards.unordered());
  return () => ({
    shards,
    ordered,
    unordered,
    sizes: new ValueSizes('until the first value', sizes.likelyBytes, connectionDecay),
  });
};
