/** What the checks assume and require of a system with `recovery`. */
import { type Returning, recoveringMaxOf } from '../../../refinement/definition.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Healed, Progress } from './progress.js';

/** Whether `me` may lose its state while the other `nodes` are in theirs. */
export const mayRecover = <S>(
  returning: Returning<S>,
  nodes: ReadonlyMap<EndPoint, { readonly state: S }>,
  me: EndPoint,
): boolean =>
  [...nodes].filter(([node, { state }]) => node !== me && !returning.isIn(state)).length <
  recoveringMaxOf(returning, nodes.size);

/** The goal that every running node has its state back; `undefined` without `recovery`. */
export const recoveries = <S>(
  returning: Returning<S> | undefined,
  { running, stateOf }: Healed<S>,
): Progress | undefined => {
  if (returning?.recoveringMax === undefined) return undefined;
  const isRecovering = (host: EndPoint): boolean => !returning.isIn(stateOf(host));
  return {
    withinSteps: 20_000,
    withinMs: 30_000,
    reached: () => !running.some(isRecovering),
    waitingFor: () => running.filter(isRecovering).map((host) => `${host} to recover its state`),
  };
};
