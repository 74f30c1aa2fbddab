/** The monitor of an inner system, restated for the steps of a transformer. */
import type { Tagged } from '../../refinement/cluster/cluster.js';
import type { Transition } from '../../refinement/host/transition.js';
import type { MonitorLink } from '../../refinement/monitor/monitor.js';
import { monitorAround } from '../../refinement/monitor/nesting.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { innerTransitions, type Layer, type Lifted } from './layer.js';
import type { Wrapped } from './protocol.js';

/**
 * A layer needs no module of its own. It sends an inner packet in the step that makes it, and its own actions only
 * repeat such packets, which a module's channel allows.
 */
export const liftedMonitor = <T extends HostTypes, OS extends Wrapped<T['state']>, OM extends Tagged, OH>(
  protocol: object,
  link: MonitorLink<T>,
  layer: Layer<T, OS, OM, OH>,
): MonitorLink<Lifted<T, OS, OM, OH>> => {
  const innerTransition = innerTransitions(layer);
  return monitorAround<Lifted<T, OS, OM, OH>>(
    {
      protocol,
      ...(link.waitsForDisk && {
        waitsForDisk: ({ inner }, target, message) => {
          const carried = layer.unwrap(message());
          return carried !== undefined && link.waitsForDisk?.(inner, target, () => carried) === true;
        },
      }),
    },
    {
      link: link as unknown as MonitorLink<HostTypes>,
      constants: (constants) => constants,
      me: (me) => me,
      state: ({ inner }) => inner,
      steps: (outer) => {
        const taken = innerTransition(outer) as Transition<HostTypes> | undefined;
        return taken === undefined ? [] : [taken];
      },
    },
  );
};
