/** The constants of a lock cluster. They never change while a node runs. */
import { defaultsIn, type ParametersIn, type ParameterTable } from '../../src/spec/constants.js';
import type { EndPoint } from '../../src/spec/endpoint.js';

/** Each parameter's default, minimum, maximum and description. A `holdMs` of 0 would make an idle ring spin. */
export const parameterTable = {
  holdMs: [100, 1, 3_600_000, 'how long a node holds the lock before it grants it to the next', 'own'],
  resendMs: [50, 1, 3_600_000, 'how long a granter waits for word that its grant arrived before it asks again', 'own'],
  receiveMax: [64, 1, 4_096, 'packets that a node takes in one step', 'own'],
} as const satisfies ParameterTable;

/** A value for each parameter in `parameterTable`. */
export type Parameters = ParametersIn<typeof parameterTable>;

/** With these defaults, each node in a ring of three holds the lock about three times a second. */
export const defaultParameters: Parameters = defaultsIn(parameterTable);

/** The ring. The first node starts with the lock, which passes through `nodes` in order and wraps around. */
export interface LockConfiguration {
  readonly nodes: readonly EndPoint[];
  readonly parameters: Parameters;
}
