/** The abstraction function of a host whose fields have the names of the protocol's, and its inverse. */
import { MapValue } from '../../protocol/maps/map-value.js';
import { table } from './components.js';
import type { Component } from './host-refinement.js';

type Fields = Record<string, unknown>;
type Key = string | number;

interface SameFields {
  readonly components: readonly Component<Fields, Fields>[];
  readonly restore: (host: Fields, state: Fields) => void;
}

const componentOf = (name: string, sample: unknown): Component<Fields, Fields> => {
  const field = (fields: Fields): unknown => fields[name];
  if (sample instanceof Map)
    return table(
      name,
      (host) => field(host) as Map<Key, unknown>,
      (state) => field(state) as MapValue<Key, unknown>,
    );
  if (sample instanceof Set)
    return { kind: 'whole', name, host: (host) => [...(field(host) as Set<unknown>)], protocol: field };
  return { kind: sample instanceof MapValue ? 'persistent' : 'whole', name, host: field, protocol: field };
};

/**
 * Maps each of the host's fields `names` to the protocol's field of the same name. `sample` is a new host, and shows
 * the fields' types: a `Map` corresponds to a persistent map in the protocol, and a `Set` to an array.
 */
export const sameFields = (sample: Fields, names: readonly string[]): SameFields => ({
  components: names.map((name) => componentOf(name, sample[name])),
  restore: (host, state) => {
    for (const name of names) {
      const [own, value] = [host[name], state[name]];
      if (own instanceof Map) host[name] = new Map(value as MapValue<Key, unknown>);
      else host[name] = own instanceof Set ? new Set(value as readonly unknown[]) : value;
    }
  },
});
