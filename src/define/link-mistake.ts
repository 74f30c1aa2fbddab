/** Starts a system's monitor once, so that a mistake in its link shows before any run. */
import type { NodeDefinition } from '../refinement/definition.js';
import { linkFor, Monitor } from '../refinement/monitor/monitor.js';
import type { HostTypes } from '../refinement/system-types.js';
import { whyOf } from '../services/modules/modules.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';

/** Why the monitor of the node `me` cannot start, as for a constant that the link does not supply. */
export const linkMistake = <T extends HostTypes>(
  { monitor, protocol }: Pick<NodeDefinition<T>, 'monitor' | 'protocol'>,
  constants: T['constants'],
  me: EndPoint,
): string | undefined => {
  const link = linkFor(monitor, protocol);
  if (link === undefined) return undefined;
  // The checkers report an `init` that throws.
  const state = E.tryCatch(() => protocol.init(constants, me), String);
  if (E.isLeft(state)) return undefined;
  const started = E.tryCatch(() => new Monitor(link, constants, me, state.right, 'initial'), whyOf);
  return E.isLeft(started) ? `the monitor of ${link.module.name} cannot start: ${started.left}` : undefined;
};
