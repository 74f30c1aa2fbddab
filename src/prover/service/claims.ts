/** The claims about a state, which the induction assumes before each step and proves after it, as formulas. */
import { functionOf } from '../interpreter/interpreter.js';
import { lift } from '../interpreter/lift.js';
import { limitsRange } from '../interpreter/rows.js';
import { sourceOfCode } from '../interpreter/sources.js';
import * as V from '../interpreter/values.js';
import { refutationOf } from '../logic/axioms.js';
import * as T from '../logic/terms.js';
import { lemmaFunction } from './lemmas.js';
import type { Check, Entry, Model, Move } from './model.js';
import { type Formula, formulaOf } from './steps.js';

type FormulaAt = (state: V.Held, nowMs: T.Term, steps: T.Term, assumed: T.Term) => Formula;

export class Claim {
  /** A `loop` claim is a transition that may hold between the start of a request and each turn of its loops. */
  readonly kind: 'invariant' | 'lemma' | 'loop';
  /** The code of a lemma, and otherwise the author's name for it. */
  readonly name: string;
  /** In the state before a step. */
  readonly before: Formula;
  readonly #model: Model;
  readonly #at: FormulaAt;
  readonly #hypotheses = new Map<Entry, T.Term>();
  readonly #formulas = new Map<Move, Formula>();
  readonly #refutations = new Map<Move, T.Term>();

  private constructor(model: Model, kind: Claim['kind'], name: string, at: FormulaAt) {
    this.kind = kind;
    this.name = name;
    this.#model = model;
    this.#at = at;
    this.before = at(model.state, model.ghosts.earlierMs, model.ghosts.steps, T.TRUE);
  }

  static invariant(model: Model, name: string, predicate: object): Claim {
    return new Claim(model, 'invariant', name, (state, _, __, assumed) =>
      formulaOf(lift(predicate), [state], assumed, true),
    );
  }

  static lemma(model: Model, code: string): Claim {
    const predicate = functionOf(sourceOfCode(lemmaFunction(code)));
    const at: FormulaAt = (state, nowMs, steps, assumed) =>
      formulaOf(predicate, [state, V.number(nowMs), V.number(steps)], assumed, false);
    return new Claim(model, 'lemma', code, at);
  }

  static loop(model: Model, name: string, transition: object): Claim {
    return new Claim(model, 'loop', name, (state, _, __, assumed) =>
      formulaOf(lift(transition), [model.state, state], assumed, false),
    );
  }

  /** What the code of `entry` may assume: the claim in its state, and at each of its loops. */
  hypothesis(entry: Entry): T.Term {
    return this.#hypotheses.getOrInsertComputed(entry, () => {
      const inLoops = [...entry.loops.values()].map(({ isReached, state, steps }) =>
        T.implies(isReached, this.#at(state, this.#model.ghosts.nowMs, steps, T.TRUE).hypothesis),
      );
      return T.and(this.kind === 'loop' ? T.TRUE : this.before.hypothesis, ...inLoops);
    });
  }

  /** A formula that is unsatisfiable only if the claim holds after `move`. */
  refutation(move: Move): T.Term {
    return this.#refutations.getOrInsertComputed(move, () => {
      if (!this.#follows(move)) return T.FALSE;
      const { goal } = this.#after(move);
      const isUntouched = move.entry.from === 'state' && this.kind !== 'loop' && goal === this.before.hypothesis;
      return isUntouched ? T.FALSE : refutationOf(goal);
    });
  }

  /**
   * That no step makes one of the claim's ranges too long. The checks of `before` cannot show it: with such a range,
   * the claim may be true as a goal and false as a hypothesis, from which they would follow.
   */
  rangeChecks(): readonly Check[] {
    return this.#model.moves
      .filter((move) => this.#follows(move))
      .flatMap((move) => {
        const demands = this.#after(move).demands.filter(limitsRange);
        return demands.map((demand) => ({ entry: move.entry, ...demand }));
      });
  }

  /** Whether the claim must hold after `move`. */
  #follows({ isTurn }: Move): boolean {
    return this.kind !== 'loop' || isTurn;
  }

  #after(move: Move): Formula {
    return this.#formulas.getOrInsertComputed(move, ({ entry, next, steps, condition }) =>
      this.#at(next, entry.from === 'nothing' ? T.ZERO : this.#model.ghosts.nowMs, steps, condition),
    );
  }
}
