/** Snapshots of both sides of the abstraction function, so that people can compare a host with its protocol. */
import { type MapKey, PersistentMap } from '../../protocol/maps/persistent-map.js';
import type { Component } from '../../refinement/host/host-refinement.js';
import { copied } from '../../refinement/values/index.js';

/** The states of a host and of its protocol, each by the names of the components. */
export interface Sides {
  readonly host: Readonly<Record<string, unknown>>;
  readonly protocol: Readonly<Record<string, unknown>>;
}

const ofHost = <H, S>(component: Component<H, S>, host: H): unknown => {
  try {
    // The host changes its values in place, so they are copied.
    if (component.kind !== 'table') return copied(component.host(host));
    const entries = Array.from(component.hostKeys(host), (key) => [key, copied(component.hostAt(host, key))] as const);
    return PersistentMap.of<MapKey, unknown>(entries.filter(([, value]) => value !== undefined));
  } catch (error) {
    // A bug can leave the host in a state that the abstraction function does not expect.
    return `cannot be read: ${String(error)}`;
  }
};

/** The result shares nothing mutable with `host`. */
export const sidesOf = <H, S>(components: readonly Component<H, S>[], host: H, state: S): Sides => ({
  host: Object.fromEntries(components.map((component) => [component.name, ofHost(component, host)])),
  protocol: Object.fromEntries(components.map((component) => [component.name, component.protocol(state)])),
});
