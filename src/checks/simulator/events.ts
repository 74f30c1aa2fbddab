/** The events of a simulated system. */
import type { SystemTypes } from '../../refinement/system-types.js';
import { actionNamesOf } from './action-names.js';
import { syncEvent } from './faults/triggers.js';
import type { SimulatedSystem } from './simulated-system.js';

/** The names that a trigger can follow. */
export const eventsOf = <T extends SystemTypes>({
  definition,
  goals,
  triggers = [],
}: SimulatedSystem<T>): readonly string[] => [
  ...new Set([...actionNamesOf(definition), ...goals, ...triggers.map(({ after }) => after), syncEvent]),
];
