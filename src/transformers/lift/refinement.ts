/** Ties a transformer's host code to its protocol, given the same for the inner system. */

import type { Tagged } from '../../refinement/cluster/cluster.js';
import type { Hosted } from '../../refinement/definition.js';
import type { Component } from '../../refinement/host/host-refinement.js';
import type { HostTypes } from '../../refinement/system-types.js';
import type { HostLayer, Lifted } from './layer.js';
import { outerName } from './names.js';
import type { Wrapped } from './protocol.js';

const aroundValue = <H, S, C extends Exclude<Component<H, S>, { kind: 'table' }>>(component: C) => ({
  ...component,
  host: ({ inner }: Wrapped<H>) => component.host(inner),
  protocol: ({ inner }: Wrapped<S>) => component.protocol(inner),
});

const around = <H, S>(component: Component<H, S>): Component<Wrapped<H>, Wrapped<S>> => {
  if (component.kind !== 'table') return aroundValue<H, S, typeof component>(component);
  const { copiedFrom, ...table } = component;
  return {
    ...table,
    hostAt: ({ inner }, key) => component.hostAt(inner, key),
    hostKeys: ({ inner }) => component.hostKeys(inner),
    hostSize: ({ inner }) => component.hostSize(inner),
    protocol: ({ inner }) => component.protocol(inner),
    ...(copiedFrom && { copiedFrom: aroundValue<H, S, typeof copiedFrom>(copiedFrom) }),
  };
};

/** The inner system's host code inside that of `layer`. */
export const liftedHost = <
  T extends HostTypes,
  OS extends Wrapped<T['state']>,
  OM extends Tagged,
  OH extends Wrapped<T['host']>,
>(
  { createHost, components, counters, restore, health, handOver }: Hosted<T>,
  layer: HostLayer<T, OS, OM, OH>,
): Hosted<Lifted<T, OS, OM, OH>> => {
  const own = layer.components.map(({ name }) => name);
  return {
    createHost: (constants, me) => layer.around(createHost(constants, me), constants, me),
    components: [
      ...components.map((component) => ({ ...around(component), name: outerName(own, component.name) })),
      ...layer.components,
    ],
    ...(counters && { counters: ({ inner }) => counters(inner) }),
    ...(health && { health: ({ inner }) => health(inner) }),
    ...(handOver && { handOver: ({ inner }) => handOver(inner) }),
    ...(restore && {
      restore: (host, state) => {
        restore(host.inner, state.inner);
        layer.restore(host, state);
      },
    }),
  };
};
