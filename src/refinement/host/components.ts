/** A helper for a common kind of component in abstraction functions. */
import type { MapValue } from '../../protocol/maps/map-value.js';
import type { TableComponent } from './host-refinement.js';

/**
 * A component that the host keeps in a native `Map`, and the protocol in a persistent map. `value` converts a host
 * entry to the protocol's form, if they differ. The host reports each changed entry with `io.touch(name, key)`.
 */
export const table = <H, S, K extends string | number, V>(
  name: string,
  host: (host: H) => ReadonlyMap<K, V>,
  protocol: (state: S) => MapValue<K, unknown>,
  value: (of: V) => unknown = (of) => of,
): TableComponent<H, S> => ({
  kind: 'table',
  name,
  hostAt: (h, key) => {
    const found = host(h).get(key as K);
    return found === undefined ? undefined : value(found);
  },
  hostKeys: (h) => host(h).keys(),
  hostSize: (h) => host(h).size,
  protocol: (state) => protocol(state) as MapValue<string | number, unknown>,
});
