/** Ties the host of a stack to its protocol, given the same for each layer. */

import type { ActionRecord } from '../../../host/action-record.js';
import { delegating } from '../../../host/step/delegating.js';
import type { StepIo } from '../../../host/step/step-io.js';
import type { Tagged } from '../../../refinement/cluster/cluster.js';
import type { Hosted, KnownMembers } from '../../../refinement/definition.js';
import type { Component } from '../../../refinement/host/host-refinement.js';
import { ProtocolRunner } from '../../../refinement/run/protocol-runner.js';
import { type EndPoint, endPoint } from '../../../spec/endpoint.js';
import { O } from '../../../spec/prelude.js';
import { projectedComponent } from '../../compose/refinement.js';
import { type AnyHost, StackedHost } from './host.js';
import type { AnyLayer, AnyStack, Stack } from './layer.js';
import { stackedHealth, stackedMembers } from './node-parts.js';
import type { AnyProtocol } from './protocol.js';
import { type Layers, type Routes, type Side, sides } from './routes.js';

/** Stands for the other layer. A runner would itself consume a packet that is addressed to its own node. */
const otherLayer = endPoint('0.0.0.0:3');

/** Runs the protocol of a layer that has no host code, beside the host of the other layer. */
class ProtocolHost implements AnyHost {
  readonly #protocol: AnyProtocol;
  readonly #me: EndPoint;
  #runner: ProtocolRunner<unknown, unknown, Tagged>;

  constructor(protocol: AnyProtocol, routes: Routes, constants: unknown, me: EndPoint) {
    const step: AnyProtocol['step'] = (before, taken) => {
      const next = protocol.step(before, taken);
      if (O.isNone(next)) return next;
      const sends = next.value.sends.map((p) => (routes.crosses(p.message) ? { ...p, target: otherLayer } : p));
      return O.some({ state: next.value.state, sends });
    };
    this.#protocol = { ...protocol, step };
    this.#me = me;
    this.#runner = new ProtocolRunner(this.#protocol, me, protocol.init(constants, me));
  }

  get state(): unknown {
    return this.#runner.state;
  }

  restore(state: unknown): void {
    this.#runner = new ProtocolRunner(this.#protocol, this.#me, state);
  }

  next(io: StepIo<Tagged, ActionRecord>): void {
    this.#runner.next({
      ...delegating(io),
      send: (target, message, settled) => io.send(target === otherLayer ? io.me : target, message, settled),
    });
  }

  wakeAtMs(): number {
    return this.#runner.wakeAtMs();
  }
}

const hostedLayer = async ({ systems, routes }: Stack, side: Side): Promise<Hosted<AnyLayer>> => {
  const { host, protocol, health, returning, versions } = systems[side].parts;
  if (host !== undefined) return host();
  const stateOf = (runner: unknown): unknown => (runner as ProtocolHost).state;
  const active = versions?.switchover?.active;
  const members: KnownMembers<unknown> | undefined = returning && {
    isIn: (runner) => returning.isIn(stateOf(runner)),
    hasLeft: (runner) => returning.hasLeft(stateOf(runner)),
    newcomers: (runner) => returning.newcomers(stateOf(runner)),
  };
  return {
    createHost: (constants, me) => new ProtocolHost(protocol, routes, constants, me),
    components: [{ kind: 'persistent', name: 'state', host: stateOf, protocol: (state) => state }],
    restore: (runner, state) => (runner as ProtocolHost).restore(state),
    ...(health && { health: (runner) => health(stateOf(runner)) }),
    ...(active && { activeVersion: (runner) => active(stateOf(runner)) }),
    ...(members && { members }),
  };
};

/** The host code of a stack, and its abstraction function. */
export const stackedHost = async (stack: Stack): Promise<Hosted<AnyStack>> => {
  const { routes } = stack;
  const layers = { upper: await hostedLayer(stack, 'upper'), lower: await hostedLayer(stack, 'lower') };
  const { upper, lower } = layers;
  const health = stackedHealth({ upper: upper.health, lower: lower.health });
  const { activeVersion } = upper;
  const componentsOf = (side: Side): readonly Component<Layers<unknown>, Layers<unknown>>[] => {
    const own = (both: Layers<unknown>): unknown => both[side];
    return layers[side].components.map((component) => ({
      ...projectedComponent(component, own, own),
      name: routes.prefixed(side, component.name),
    }));
  };
  return {
    createHost: (constants, me) =>
      new StackedHost(
        { upper: upper.createHost(constants.upper, me), lower: lower.createHost(constants.lower, me) },
        routes,
      ),
    components: sides.flatMap(componentsOf),
    counters: (host) => ({ ...lower.counters?.(host.lower), ...upper.counters?.(host.upper) }),
    handOver: (host, successors) => sides.map((side) => layers[side].handOver?.(host[side], successors)).includes(true),
    ...(health && { health }),
    ...(activeVersion && { activeVersion: (host) => activeVersion(host.upper) }),
    ...(upper.members && lower.members && { members: stackedMembers({ upper: upper.members, lower: lower.members }) }),
    ...(upper.restore &&
      lower.restore && {
        restore: (host, state) => {
          for (const side of sides) layers[side].restore?.(host[side], state[side]);
        },
      }),
  };
};
