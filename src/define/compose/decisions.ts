/** The decision rules of inner systems, restated for the steps of their wrapper. */
import type { WrapperDecisions } from '../../checks/simulator/checkers/decisions.js';
import type { Transition } from '../../refinement/host/transition.js';
import type { HostTypes } from '../../refinement/system-types.js';

/** An inner system's checks, and the step that it takes in a step of the wrapper, if any. */
interface InnerDecisions<T extends HostTypes, O extends HostTypes> {
  readonly decisions: WrapperDecisions<T> | undefined;
  readonly transition: (outer: Transition<O>) => Transition<T> | undefined;
}

/** For each inner system that took a step, the input of its rules. */
type InnerSteps = readonly ({ readonly step: unknown } | undefined)[];

/**
 * Only the rules carry over. The bound of a temporary mode counts host steps, of which a wrapper takes more, and a
 * probe is no step of the wrapper's protocol.
 */
export const projectedDecisions = <T extends HostTypes, O extends HostTypes>(
  ...inner: readonly InnerDecisions<T, O>[]
): WrapperDecisions<O, InnerSteps> | undefined => {
  const layers = inner.flatMap(({ decisions, transition }) => (decisions ? [{ ...decisions, transition }] : []));
  if (layers.length === 0) return undefined;
  return {
    journal: () => {
      const readers = layers.map(({ journal, transition }) => ({ read: journal(), transition }));
      return (outer) =>
        readers.map(({ read, transition }) => {
          const taken = transition(outer);
          return taken && { step: read(taken) };
        });
    },
    rules: layers.flatMap(({ rules }, i) =>
      rules.map((rule) => ({ ...rule, brokenBy: (steps: InnerSteps) => steps[i] && rule.brokenBy(steps[i].step) })),
    ),
    modes: [],
    omitted: layers.flatMap(({ probes, omitted = [] }) => (probes ? [...omitted, 'decision probes'] : omitted)),
  };
};
