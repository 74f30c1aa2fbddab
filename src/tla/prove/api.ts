/** The options and the result of a proof. */

/** The options of `proveTla`. Each formula is a TLA+ expression in the module's scope. */
export interface TlaProofOptions {
  /** The inductive invariant, such as `TypeOK /\ Inv`. */
  readonly invariant: string;
  /** A formula `Init /\ [][Next]_vars`; by default `Spec`. */
  readonly spec?: string | undefined;
  /** A state predicate that the invariant must imply. */
  readonly safety?: string | undefined;
  /** A spec that this one must refine, such as `Abstract!Spec`. If it has fairness, the result is `unknown`. */
  readonly refines?: string | undefined;
  /** Leaves the fairness of `refines` out of the claim. */
  readonly safetyOnly?: boolean | undefined;
  /** Liveness claims with their proofs, such as `By(P ~> Q, WF_vars(Next))`. The module must extend LivenessProofs. */
  readonly liveness?: string | undefined;
  /** An assumption about the constants, besides those of the module. */
  readonly assume?: string | undefined;
  /** The text of the module, instead of the contents of its file. */
  readonly text?: string | undefined;
  /** Directories in which to look for other modules. */
  readonly libraries?: readonly string[] | undefined;
  /** If a file holds a PlusCal algorithm and its translation, both must pass. This checks only the translation. */
  readonly stored?: boolean | undefined;
  /** Checks only the algorithm. */
  readonly translate?: boolean | undefined;
  /** Multiplies the solver's resource limit for each query; 1 by default, and 1,000 at most. */
  readonly effort?: number | undefined;
  /** Gives up after this long, with the result `unknown`. */
  readonly timeLimitMs?: number | undefined;
  /** Goes on after a counterexample or an undecided obligation. */
  readonly all?: boolean | undefined;
  /** Decides only the obligations of these actions. If that leaves any out, the result is never `proved`. */
  readonly actions?: readonly string[] | undefined;
  /** The same for conjuncts. The name of a definition selects all of its conjuncts. */
  readonly conjuncts?: readonly string[] | undefined;
  /** A directory that keeps proved goals, so that a later call need not repeat them. By default there is none. */
  readonly cache?: string | undefined;
  /** The name or path of an installed z3 or cvc5. By default the package `z3-solver` is used. */
  readonly solver?: string | undefined;
  /** A directory that receives every query as an SMT-LIB file. */
  readonly dump?: string | undefined;
  /** Called when an obligation has its result. */
  readonly onProgress?: ((obligation: TlaObligation, done: number, total: number) => void) | undefined;
}

/** One conjunct of the claim, for one action. */
export interface TlaObligation {
  /** The name of an action, `Init`, or `Invariant` for the proof that the invariant implies the safety property. */
  readonly action: string;
  readonly kind: 'invariant' | 'safety' | 'refinement';
  /**
   * Set on the obligations of a liveness proof. Each is about single states or steps, so its `kind` is `safety`. Its
   * `action` is `Liveness`, except in a counterexample that is a step, and its `conjunct` says what must hold.
   */
  readonly isLiveness?: true;
  /** The name of a definition. `TypeOK!2` is the second conjunct of `TypeOK`. */
  readonly conjunct: string;
  /** The place of the conjunct, as `path:line:column`. */
  readonly at: string;
  /** It is `skipped` if the proof stopped earlier, or if `actions` or `conjuncts` leave it out. */
  readonly result: 'proved' | 'counterexample' | 'unknown' | 'skipped';
  /** If only a search among the hypotheses proved it: the `By(conjunct, hypotheses)` that makes the search needless. */
  readonly by?: string;
}

/** A state or step that violates an obligation, confirmed by the model checker's evaluator. Values are in TLA+. */
export interface TlaProofCounterexample extends Omit<TlaObligation, 'result'> {
  /** In a liveness proof, the facts in force besides the invariant. */
  readonly facts?: readonly string[];
  readonly constants: Readonly<Record<string, string>>;
  /** For a step, its first state. That state satisfies the invariant, but may be unreachable. */
  readonly before?: Readonly<Record<string, string>>;
  /** The values of the action's existential quantifiers. */
  readonly parameters: Readonly<Record<string, string>>;
  readonly after: Readonly<Record<string, string>>;
  /** If the evaluator had to enumerate `Nat` or `Int`, the number at which it stopped. */
  readonly integersMax?: number;
  /** The text of an ITF file, which `ironkeel view` opens. */
  readonly itf: string;
}

/** The result of `proveTla`. */
export interface TlaProofResult {
  readonly result: 'proved' | 'counterexample' | 'refused' | 'unknown';
  /** Why the result is not `proved`. */
  readonly reason?: string;
  /** The place of the mistake, if the result is `refused` and the mistake has one. */
  readonly refusedAt?: { readonly file: string; readonly line: number };
  /** Everything that the proof assumes. */
  readonly assumptions: readonly string[];
  /** Reasons why the proof may say less than it seems to, such as an action that can never run. */
  readonly warnings: readonly string[];
  readonly obligations: readonly TlaObligation[];
  /** With `cache`: the number of goals that needed no solver. An obligation has a goal for each case of its action. */
  readonly cachedGoals?: number;
  readonly counterexample?: TlaProofCounterexample;
  /** The assumptions, the warnings and the verdict, as `ironkeel prove` prints them. */
  readonly text: string;
}
