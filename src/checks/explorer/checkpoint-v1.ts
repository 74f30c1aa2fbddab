/**
 * Reads checkpoints of version 1. Their keys and arrays are those of version 2. They differ in the header, and in not
 * marking the states that no step changes.
 */
import type { ActionValue, StateModel } from './model.js';
import { StateTable, type TableMemory } from './state-table.js';
import type { ActionCount } from './totals.js';

/** The header fields that version 2 replaced. */
export interface CountsV1 {
  /** Generated, distinct, cut and final states. */
  readonly counts: readonly [number, number, number, number];
  /** An action that is a number or a string appears as itself, and not by its name. */
  readonly actions: readonly (readonly [action: string | number, generated: number, distinct: number])[];
}

type Naming = Pick<StateModel<never, never>, 'actionName'>;

const nameOf = ({ actionName }: Naming, action: ActionValue): string => {
  const plain = String(action).split('(')[0] as string;
  try {
    return actionName?.(action as never) ?? plain;
  } catch {
    // The model's actions are objects, so the file already holds their names.
    return plain;
  }
};

/** The counts in the form of version 2: one row per action name. */
export const countsOfV1 = (
  { counts: [generated], actions }: CountsV1,
  model: Naming,
): { readonly generated: number; readonly actions: readonly (readonly [string, ActionCount])[] } => {
  const rows = new Map<string, ActionCount>();
  for (const [action, steps, distinct] of actions) {
    const name = nameOf(model, action);
    const row = rows.get(name) ?? { generated: 0, distinct: 0 };
    rows.set(name, { generated: row.generated + steps, distinct: row.distinct + distinct });
  }
  return { generated, actions: [...rows] };
};

/**
 * Marks every explored state as possibly final. A resumed search of a large numeric model only samples unmarked states,
 * so without the marks it could miss a deadlock that the file already contains.
 */
export const markAllAsFinal = (memory: TableMemory, head: number): void => {
  const table = new StateTable(memory, false);
  for (let id = 0; id < head; id++) table.markEnd(id);
};
