/** What a check answers: nothing wrong, or a violation that says in words what is false and shows the evidence. */
import { E } from './prelude.js';

/**
 * What kind of check found something: RC host refinement, RED reduction obligation, INV invariant, REF service
 * refinement, DUR durability, LIN linearizability, LIVE progress after faults heal, SEC input without rights, LOG the
 * journals of an audit, HOST a host's step that ends in an exception or not at all, JUDGE a judge that reaches no
 * verdict.
 */
export type CheckKind = 'RC' | 'RED' | 'INV' | 'REF' | 'DUR' | 'LIN' | 'LIVE' | 'SEC' | 'LOG' | 'HOST' | 'JUDGE';

/** A broken rule. `code` is stable and listed in docs/violations.md; `evidence` holds the values that show it. */
export interface Violation {
  readonly code: string;
  readonly rule: string;
  readonly evidence: Readonly<Record<string, unknown>>;
  /** Of which kind the check is, where the code alone does not tell: a system's own codes stand in no table. */
  readonly kind?: CheckKind;
}

/** `Right` when the rule holds. */
export type Check = E.Either<Violation, void>;

/** The result of a check that passed. */
export const holds: Check = E.right(undefined);

/**
 * The result of a check that failed. `code` is a stable identifier (docs/violations.md lists the built-in ones), `rule`
 * states what should have held, and `evidence` has the values that show otherwise.
 */
export const violated = (
  code: string,
  rule: string,
  evidence: Readonly<Record<string, unknown>> = {},
): E.Either<Violation, never> => E.left({ code, rule, evidence });

/** What a system's own check answered: its violation is of `kind`, unless it names another. */
export const ofKind = (kind: CheckKind, { left }: E.Left<Violation>): E.Either<Violation, never> =>
  E.left({ kind, ...left });

/** The first violation of a sequence of checks, evaluated lazily. */
export const firstViolation = (checks: Iterable<() => Check>): Check => {
  for (const check of checks) {
    const result = check();
    if (E.isLeft(result)) return result;
  }
  return holds;
};

/** A named property of every reachable state, with where it comes from. */
export interface Invariant<S> {
  readonly name: string;
  readonly source: string;
  readonly check: (state: S) => Check;
}
