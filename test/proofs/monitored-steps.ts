/** Simulates a system under its monitor, and lets a test alter one of its steps and show it to a new monitor. */
import { allFaultNames, selectFaults } from '../../src/checks/simulator/faults/faults.js';
import { safeFaults } from '../../src/checks/simulator/faults/faults-of-network.js';
import type { RunOptions, RunResult } from '../../src/checks/simulator/run-result.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import type { TypedSystem } from '../../src/define/define-system.js';
import type { Transition } from '../../src/refinement/host/transition.js';
import { type Linked, Monitor, type MonitorLink } from '../../src/refinement/monitor/monitor.js';
import type { SystemTypes } from '../../src/refinement/system-types.js';
import { E } from '../../src/spec/prelude.js';

type Run = Partial<RunOptions> & { readonly seed: number };

/** Calls `onStep` after each step that a node's monitor follows. By default, the run has every fault. */
export const simulateMonitored = async <T extends SystemTypes>(
  system: TypedSystem<T>,
  run: Run,
  onStep: (transition: Transition<T>, linked: Linked<T>, link: MonitorLink<T>) => void,
): Promise<RunResult> => {
  const simulated = await system.simulated();
  const link = simulated.definition.monitor as MonitorLink<T>;
  const tidy: MonitorLink<T>['tidy'] = (transition, linked) => {
    link.tidy?.(transition, linked);
    onStep(transition, linked, link);
  };
  const definition = { ...simulated.definition, monitor: { ...link, tidy } };
  const faults = selectFaults(safeFaults(simulated.claims, allFaultNames));
  return simulate({ ...simulated, definition }, { tier: 'light', steps: 500, nodes: undefined, ...faults, ...run });
};

/** The steps of some runs. */
export interface MonitoredSteps<T extends SystemTypes> {
  /** The first step that passes `test`. */
  readonly find: (test: (transition: Transition<T>) => boolean) => Transition<T>;
  /** Why a monitor that has adopted the state before `transition` refuses what `alter` makes of it, if it does. */
  readonly refusalOf: (transition: Transition<T>, alter: () => Partial<Transition<T>>) => string | undefined;
}

/** Records the steps of `runs`. */
export const monitoredSteps = async <T extends SystemTypes>(
  system: TypedSystem<T>,
  runs: readonly Run[],
): Promise<MonitoredSteps<T>> => {
  const taken = new Map<Transition<T>, T['constants']>();
  for (const run of runs) await simulateMonitored(system, run, (step, { constants }) => taken.set(step, constants));
  const constantsOf = new Map([...taken].map(([{ after }, constants]) => [after, constants]));
  const { monitor: link, protocol } = system.parts;
  const refusalOf: MonitoredSteps<T>['refusalOf'] = (transition, alter) => {
    const monitor = new Monitor(
      link as MonitorLink<T>,
      constantsOf.get(transition.after),
      transition.host,
      transition.before,
      undefined,
    );
    const verdict = monitor.follow([{ ...transition, ...alter() }], protocol.consumes);
    return E.isLeft(verdict) ? JSON.stringify(verdict.left.evidence) : undefined;
  };
  return {
    find: (test) => {
      const found = [...taken.keys()].find(test);
      if (found === undefined) throw new Error('no run has such a step: add a seed');
      const refusal = refusalOf(found, () => ({}));
      if (refusal !== undefined) throw new Error(`the unaltered step is refused: ${refusal}`);
      return found;
    },
    refusalOf,
  };
};
