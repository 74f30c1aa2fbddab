/** Applies a plant's steering to a simulated system. */

import type { ModelOf, SystemTypes } from '../../refinement/system-types.js';
import { eventsOf } from './events.js';
import type { Trigger } from './faults/triggers.js';
import type { SimulatedSystem } from './simulated-system.js';
import type { Steering } from './steering.js';
import { systemOptionsOf } from './system-options.js';

const withoutInvariants = <T extends SystemTypes>(model: ModelOf<T>, names: readonly string[]): ModelOf<T> => {
  const known = model.invariants.map(({ name }) => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new Error(
      `withoutInvariants names "${unknown}", which is not an invariant of the system: choose from "${known.join('", "')}"`,
    );
  return { ...model, invariants: model.invariants.filter(({ name }) => !names.includes(name)) };
};

const withTriggers = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  added: readonly Trigger[],
): readonly Trigger[] => {
  const known = eventsOf(system);
  const unknown = added.find(({ after }) => !known.includes(after));
  if (unknown !== undefined)
    throw new Error(
      `triggers names "${unknown.after}", which is not an event of the system: choose from "${known.join('", "')}"`,
    );
  return [...added, ...(system.triggers ?? [])];
};

/**
 * The system with the steering applied to all of its runs. A run's own `clients` and system options override the
 * steering's, but the steering's `parameters` override the run's.
 */
export const steered = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  steering: Steering | undefined,
): SimulatedSystem<T> => {
  if (steering === undefined) return system;
  const { parameters, clients, triggers, withoutInvariants: invariants = [], withoutChecks = [] } = steering;
  return {
    ...system,
    steering,
    triggers: triggers === undefined ? system.triggers : withTriggers(system, triggers),
    draw: (random, run) =>
      system.draw(random, {
        ...run,
        parameters: run.parameters === undefined ? parameters : { ...run.parameters, ...parameters },
        clients: run.clients ?? clients,
        systemOptions: { ...steering.systemOptions, ...systemOptionsOf(run) },
      }),
    model: (constants) => withoutInvariants<T>(system.model(constants), invariants),
    proofs: steering.provedModules === true ? system.proofs : undefined,
    // A plant disables invariants so that a later check gets to report its bug. A decision rule would also report the
    // bug first, so the rules are disabled too.
    decisions: invariants.length > 0 ? undefined : system.decisions,
    conduct: withoutChecks.includes('conduct') ? undefined : system.conduct,
    detours: withoutChecks.includes('detours') ? undefined : system.detours,
  };
};
