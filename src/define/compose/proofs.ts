/** The proved modules of an inner system, restated for the steps of its wrapper. */
import type { SystemProof } from '../../refinement/cluster/proved-module.js';
import type { Transition } from '../../refinement/host/transition.js';
import type { SystemTypes } from '../../refinement/system-types.js';

/** `proof` over the inner steps that `innerTransition` finds in the wrapper's steps. */
export const projectedProof = <T extends SystemTypes, O extends SystemTypes>(
  { checkRun, ...claims }: SystemProof<T>,
  innerConstants: (constants: O['constants']) => T['constants'],
  innerTransition: (transition: Transition<O>) => Transition<T> | undefined,
): SystemProof<O> => ({
  ...claims,
  ...(checkRun && {
    checkRun: ({ constants, transitions, sentFromOutside: _, ...run }) => {
      const inner = transitions.map(innerTransition);
      const taken = inner.filter((transition) => transition !== undefined);
      const refused = checkRun({ ...run, constants: innerConstants(constants), transitions: taken });
      return refused && { ...refused, index: inner.indexOf(taken[refused.index]) };
    },
  }),
});
