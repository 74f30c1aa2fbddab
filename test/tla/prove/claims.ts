/** Small modules with one variable, for tests of the prover. */
import { proveTla, type TlaProofOptions, type TlaProofResult } from '../../../src/tla/index.js';
import { moduleText } from '../specs.js';

export type Row = readonly [
  name: string,
  declarations: string,
  init: string,
  next: string,
  invariant: string,
  refines?: string,
];

/** A claim about the constants, in which x is 0. */
export const claim = (name: string, declarations: string, formula: string): Row => [
  name,
  declarations,
  'x = 0',
  "x' = x",
  `x = 0 /\\ (${formula})`,
];

/** The declarations start on line 4. */
export const textOf = ([, declarations, init, next]: Row): string =>
  moduleText(
    'M',
    `EXTENDS Integers, Sequences, FiniteSets, TLC\nVARIABLE x\n${declarations}\nSpec == (${init}) /\\ [][${next}]_x`,
  );

export const proveRow = (row: Row, options: Partial<TlaProofOptions> = {}): Promise<TlaProofResult> =>
  proveTla('M.tla', { text: textOf(row), invariant: row[4], refines: row[5], ...options });
