/** The cluster-wide checks of a stack: each layer's invariants and spec, over its own states and packets. */

import { codecOf } from '../../../network/codec/message-codec.js';
import type { Cluster, Tagged } from '../../../refinement/cluster/cluster.js';
import type { ModelOf } from '../../../refinement/system-types.js';
import { E, O } from '../../../spec/prelude.js';
import { liftedCluster } from '../../compose/cluster.js';
import { clusterModelOf } from '../../define-system.js';
import { type AnyStack, inLayer, type Stack } from './layer.js';
import { type Layers, type Side, sides } from './routes.js';

type Both = Layers<unknown>;

const layerModel = ({ systems, routes }: Stack, side: Side, constants: unknown) => {
  const { parts } = systems[side];
  // The stack itself provides what its upper layer provides, and so adds that monitor.
  const model = side === 'upper' ? parts.cluster(constants) : clusterModelOf(parts)(constants);
  return liftedCluster<unknown, Tagged, Both, Tagged, unknown, unknown, unknown>(model, {
    state: (state) => state[side],
    project: (packet) => routes.seenBy(side, packet),
    delivered: (_, packet) => routes.receiver(packet) === side,
    encode: codecOf(parts.schema).encode,
  });
};

const withHistoryOf = (side: Side, { hosts, sent, history, time }: Cluster<Both, Tagged, Both>) => ({
  hosts,
  sent,
  history: history[side],
  time,
});

/** The model of a cluster of `stack`. Every violation has the name of its layer in its evidence. */
export const stackedCluster = (stack: Stack, constants: Both): ModelOf<AnyStack> => {
  const { names } = stack.routes;
  const models = {
    upper: layerModel(stack, 'upper', constants.upper),
    lower: layerModel(stack, 'lower', constants.lower),
  };
  const services = { upper: models.upper.refinement.service, lower: models.lower.refinement.service };
  const each = <A>(make: (side: Side) => A): Layers<A> => ({ upper: make('upper'), lower: make('lower') });
  return {
    history: (hosts) => each((side) => models[side].history(hosts)),
    remember: (history, change, cluster) => {
      for (const side of sides) models[side].remember(history[side], change, withHistoryOf(side, cluster));
    },
    invariants: sides.flatMap((side) =>
      models[side].invariants.map(({ name, source, check, checkChange, isTimed }) => ({
        name: `${names[side]}: ${name}`,
        source,
        isTimed,
        check: (cluster) => inLayer(names[side], check(withHistoryOf(side, cluster))),
        checkChange: (cluster, change) => inLayer(names[side], checkChange(withHistoryOf(side, cluster), change)),
      })),
    ),
    refinement: {
      service: {
        name: services.upper.name,
        init: each((side) => services[side].init),
        ...(services.upper.unspecified && { unspecified: true }),
        next: (spec, { side, step }) =>
          O.map((own: unknown) => ({ ...spec, [side]: own }))(services[side].next(spec[side], step)),
        justifies: (spec, packet, sent) => {
          const lower = services.lower.justifies(spec.lower, packet, sent);
          if (E.isLeft(lower)) return inLayer(names.lower, lower);
          return inLayer(names.upper, services.upper.justifies(spec.upper, packet, sent));
        },
        asked: ({ side, step }, sent) => inLayer(names[side], services[side].asked(step, sent)),
      },
      steps: (cluster, change, spec) =>
        sides.flatMap((side) =>
          models[side].refinement
            .steps(withHistoryOf(side, cluster), change, spec[side])
            .map((step) => ({ side, step, layer: names[side] })),
        ),
      abstract: (cluster) => each((side) => models[side].refinement.abstract(withHistoryOf(side, cluster))),
    },
  };
};
