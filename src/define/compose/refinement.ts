/** Ties a transformer's host code to its protocol, given the same for the inner system. */

import type { Tagged } from '../../refinement/cluster/cluster.js';
import type { Hosted } from '../../refinement/definition.js';
import type { Component } from '../../refinement/host/host-refinement.js';
import type { HostTypes } from '../../refinement/system-types.js';
import type { HostLayer, Lifted } from './layer.js';
import { outerName } from './names.js';
import type { Wrapped } from './protocol.js';
import { liftedService, type NumberedEnvelope } from './switchover.js';

/** `component` over a larger host and state, from which `hostOf` and `stateOf` select its own. */
export const projectedComponent = <H, S, OH, OS>(
  component: Component<H, S>,
  hostOf: (host: OH) => H,
  stateOf: (state: OS) => S,
): Component<OH, OS> => {
  const ofValue = <C extends Exclude<Component<H, S>, { kind: 'table' }>>(value: C) => ({
    ...value,
    host: (host: OH) => value.host(hostOf(host)),
    protocol: (state: OS) => value.protocol(stateOf(state)),
  });
  if (component.kind !== 'table') return ofValue(component);
  const { copiedFrom, adopt, ...table } = component;
  return {
    ...table,
    hostAt: (host, key) => component.hostAt(hostOf(host), key),
    hostKeys: (host) => component.hostKeys(hostOf(host)),
    hostSize: (host) => component.hostSize(hostOf(host)),
    protocol: (state) => component.protocol(stateOf(state)),
    ...(adopt && { adopt: (host: OH, key, value) => adopt(hostOf(host), key, value) }),
    ...(copiedFrom && { copiedFrom: ofValue(copiedFrom) }),
  };
};

const innerOf = <Inner>({ inner }: Wrapped<Inner>): Inner => inner;

const around = <H, S>(component: Component<H, S>): Component<Wrapped<H>, Wrapped<S>> =>
  projectedComponent(component, innerOf<H>, innerOf<S>);

/** The inner system's host code inside that of `layer`. `envelope` is given if the layer carries the switchover. */
export const liftedHost = <
  T extends HostTypes,
  OS extends Wrapped<T['state']>,
  OM extends Tagged,
  OH extends Wrapped<T['host']>,
>(
  { createHost, components, counters, restore, health, handOver, activeVersion, runningService }: Hosted<T>,
  layer: HostLayer<T, OS, OM, OH>,
  envelope?: NumberedEnvelope<T['message'], OM>,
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
    ...(envelope && activeVersion && { activeVersion: ({ inner }) => activeVersion(inner) }),
    ...(envelope &&
      runningService && { runningService: ({ inner }) => liftedService(runningService(inner), envelope) }),
    ...(restore && {
      restore: (host, state) => {
        restore(host.inner, state.inner);
        layer.restore(host, state);
      },
    }),
  };
};
