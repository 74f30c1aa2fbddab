/** Finds the largest set of claims that holds initially and that every step preserves (the Houdini algorithm). */
import { refutationOf } from '../logic/axioms.js';
import type { Query, Solver } from '../logic/solver.js';
import * as T from '../logic/terms.js';
import type { Claim } from './claims.js';
import type { Check, Entry, Model, Move } from './model.js';

export const refutationOfCheck = ({ given, claim }: Check): T.Term => refutationOf(T.implies(given, claim));

export class Induction {
  /** The claims that are proved for every reachable state. */
  facts: readonly Claim[] = [];
  readonly model: Model;
  readonly previous: Induction | undefined;
  readonly solver: Solver;

  constructor(model: Model, previous: Induction | undefined, solver: Solver) {
    this.model = model;
    this.previous = previous;
    this.solver = solver;
  }

  /** What holds when `entry` starts, apart from this version's claims. `stepsMax` bounds the number of steps. */
  premises({ from, loops }: Entry, stepsMax = Infinity): readonly T.Term[] {
    const { earlierMs, nowMs, steps } = this.model.ghosts;
    const counts = [steps, ...[...loops.values()].map((loop) => loop.steps)];
    const inherited = from === 'previous' ? (this.previous?.facts ?? []).filter(({ kind }) => kind !== 'loop') : [];
    return [
      T.le(earlierMs, nowMs),
      ...counts.map((count) =>
        T.and(T.le(steps, count), stepsMax === Infinity ? T.TRUE : T.le(count, T.int(stepsMax))),
      ),
      ...inherited.map(({ before }) => before.hypothesis),
    ];
  }

  /** Adds to the facts the candidates that are inductive together. Returns the others. */
  extend(candidates: readonly Claim[]): readonly Claim[] {
    const alive = new Set(candidates);
    // The claims on which the proof for a move rests. It stays valid while they are alive.
    const supports = new Map<Move, readonly Claim[]>();
    const isSettled = (move: Move): boolean => supports.get(move)?.every((claim) => alive.has(claim)) === true;
    for (let size = Infinity; alive.size < size;) {
      ({ size } = alive);
      for (const move of this.model.moves) if (!isSettled(move)) supports.set(move, this.#prune(move, alive));
    }
    this.facts = [...this.facts, ...alive];
    return candidates.filter((claim) => !alive.has(claim));
  }

  /** Removes from `alive` what `move` may break. Returns the claims of `alive` that the rest needs. */
  #prune(move: Move, alive: Set<Claim>): readonly Claim[] {
    const { entry, condition } = move;
    const goals = (): readonly Claim[] => [...alive].filter((claim) => claim.refutation(move) !== T.FALSE);
    const assumed = (): readonly Claim[] => (entry.from === 'state' ? [...alive] : []);
    const hypotheses = (): readonly T.Term[] => assumed().map((claim) => claim.hypothesis(entry));
    const refutations = (): readonly T.Term[] => goals().map((claim) => claim.refutation(move));
    if (goals().length === 0) return [];
    const work = (query: Query): readonly Claim[] => {
      while (goals().length > 0) {
        const answer = query.check(hypotheses(), refutations());
        if (answer === 'unsat') {
          const core = query.core();
          return assumed().filter((claim) => core.has(claim.hypothesis(entry)));
        }
        const holding = answer === 'sat' ? query.holding(refutations()) : undefined;
        const isBroken = (claim: Claim): boolean =>
          holding?.has(claim.refutation(move)) ?? query.check([...hypotheses(), claim.refutation(move)]) !== 'unsat';
        const broken = goals().filter(isBroken);
        if (broken.length === 0 && answer === 'sat') throw new Error('a model of the solver breaks no claim');
        if (broken.length === 0) return assumed();
        for (const claim of broken) alive.delete(claim);
      }
      return [];
    };
    return this.solver.ask(
      [...this.premises(entry), ...this.hypotheses(entry), condition],
      [...hypotheses(), ...refutations()],
      work,
    );
  }

  hypotheses(entry: Entry, claims: readonly Claim[] = this.facts): readonly T.Term[] {
    return entry.from === 'state' ? claims.map((claim) => claim.hypothesis(entry)) : [];
  }

  /** The checks that do not follow from `claims`. */
  unproved(checks: readonly Check[], claims: readonly Claim[] = this.facts, stepsMax = Infinity): readonly Check[] {
    return [...Map.groupBy(checks, ({ entry }) => entry)].flatMap(([entry, group]) => {
      const byGoal = Map.groupBy(group, refutationOfCheck);
      byGoal.delete(T.FALSE);
      const goals = [...byGoal.keys()];
      if (goals.length === 0) return [];
      const work = (query: Query): readonly T.Term[] => {
        let open = goals;
        const failed: T.Term[] = [];
        for (
          let answer = query.check([], open);
          answer !== 'unsat';
          answer = open.length > 0 ? query.check([], open) : 'unsat'
        ) {
          if (answer === 'unknown') return [...failed, ...open.filter((goal) => query.check([goal]) !== 'unsat')];
          const holding = query.holding(open);
          if (holding.size === 0) throw new Error('a model of the solver fails no check');
          failed.push(...holding);
          open = open.filter((goal) => !holding.has(goal));
        }
        return failed;
      };
      const given = [...this.premises(entry, stepsMax), ...this.hypotheses(entry, claims)];
      return this.solver.ask(given, goals, work, { hasWideBounds: true }).flatMap((goal) => byGoal.get(goal) ?? []);
    });
  }

  /** The facts on which the invariants and `checks` rest. Only the report and later queries' speed depend on it. */
  neededFor(checks: readonly Check[]): readonly Claim[] {
    const used = new Set(this.facts.filter(({ kind }) => kind !== 'lemma'));
    if (used.size === this.facts.length) return this.facts;
    const longestFirst = this.facts.toSorted((a, b) => b.name.length - a.name.length);
    const need = (entry: Entry, condition: T.Term, given: readonly T.Term[]): void => {
      const goals = given.filter((goal) => goal !== T.FALSE);
      if (goals.length === 0 || entry.from !== 'state') return;
      this.solver.ask([...this.premises(entry), condition], [...this.hypotheses(entry), ...goals], (query) => {
        const suffices = (more: readonly Claim[]): boolean =>
          query.check(this.hypotheses(entry, [...used, ...more]), goals) === 'unsat';
        if (suffices([]) || !suffices(this.facts)) return;
        const core = query.core();
        let more = longestFirst.filter((claim) => !used.has(claim) && core.has(claim.hypothesis(entry)));
        for (const claim of more)
          if (suffices(more.filter((other) => other !== claim))) more = more.filter((other) => other !== claim);
        for (const claim of more) used.add(claim);
      });
    };
    for (const [entry, group] of Map.groupBy(checks, (check) => check.entry))
      need(entry, T.TRUE, group.map(refutationOfCheck));
    for (let done = 0; done < used.size;) {
      const fresh = [...used].slice(done);
      done = used.size;
      for (const move of this.model.moves)
        need(
          move.entry,
          move.condition,
          fresh.map((claim) => claim.refutation(move)),
        );
    }
    return [...used];
  }
}
