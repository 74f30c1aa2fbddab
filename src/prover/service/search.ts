/**
 * Looks for a trace with the solver: requests with symbolic arguments, from `init` or from a sampled state. It finds
 * the rare values that random runs miss. Only a replay on the real code counts, so nothing here is trusted.
 */
import type { Random } from '../../platform/random.js';
import { scalarsIn } from '../../services/arguments.js';
import { type Definition, type RequestDefinition, versionsOf } from '../../services/definition.js';
import { lift } from '../interpreter/lift.js';
import * as P from '../interpreter/paths.js';
import { isError } from '../interpreter/rows.js';
import type * as V from '../interpreter/values.js';
import { refutationOf, valueForLiterals } from '../logic/axioms.js';
import { evaluate } from '../logic/evaluate.js';
import type { Solver } from '../logic/solver.js';
import * as T from '../logic/terms.js';
import { realIn } from '../state/real-values.js';
import { Slot } from '../state/slots.js';
import { stored } from '../state/stored.js';
import { newGhosts } from './model.js';
import { type Counterexample, replay, type Sample, type Step } from './runs.js';
import { anyArguments, anyCaller } from './shapes.js';
import { applyMigration, applyRequest, formulaOf, type Outcome, stepFormulas } from './steps.js';

/** A request, or without one a migration. */
interface SymbolicStep {
  readonly tag: string;
  readonly request: RequestDefinition | undefined;
  readonly args: Slot;
  readonly caller: V.Held;
  readonly nowMs: T.Term;
  readonly readings: readonly P.Reading[];
}

interface Node {
  readonly sample: Pick<Sample, 'start' | 'steps'>;
  readonly steps: readonly SymbolicStep[];
  readonly service: Definition;
  readonly state: V.Held;
  readonly nowMs: T.Term;
  readonly condition: T.Term;
}

/** What the induction has left open. */
export interface Goals {
  readonly invariants: readonly string[];
  /** The requests that may fail, or break a claim about a step. */
  readonly requests: ReadonlySet<string>;
}

const poolSize = 24;
const pairedPoolSize = 8;

/** The solver knows little about string functions. If one occurs, the arguments are drawn from real strings. */
const withRealStrings = (formula: T.Term): T.Term => {
  const terms = [...T.subterms(formula)].filter(({ free }) => free === 0);
  const functions = new Set(
    terms.flatMap((term) => (term.op === 'app' && term.fn.text?.takes.includes('string') ? [term.fn] : [])),
  );
  if (functions.size === 0) return T.TRUE;
  const inputs = terms.filter((term) => term.op === 'app' && term.fn.input?.lengthMax !== undefined) as T.Application[];
  const literals = terms.flatMap((term) => (term.op === 'text' ? [term.value] : []));
  const lengths = [...inputs.map(({ fn }) => fn.input?.lengthMax), ...P.here.constants].filter(
    (n) => typeof n === 'number' && n > 0 && n <= 1100,
  ) as number[];
  const texts = [
    'a',
    'b',
    'c',
    'A',
    ' a',
    'ab',
    '',
    'a b',
    ...literals,
    ...lengths.map((n) => 'x'.repeat(n)),
    ...literals.map((one) => one.toUpperCase()),
  ];
  const pool = [...new Set(texts)].slice(0, Math.max(poolSize, literals.length + pairedPoolSize)).map(T.text);
  const paired = pool.slice(0, pairedPoolSize);
  const tables = [...functions]
    .filter(({ text }) => `${text?.takes}` === 'string,string')
    .flatMap((fn) => paired.flatMap((a) => paired.map((b) => valueForLiterals(fn, [a, b]))));
  return T.and(...inputs.map((input) => T.or(...pool.map((text) => T.eq(input, text)))), ...tables);
};

const realStep = ({ tag, request, args, caller, nowMs, readings }: SymbolicStep, world: T.World): Step => {
  const numberOf = (term: T.Term): number => Number(evaluate(term, world));
  const valuesOf = (wanted: P.Reading['source']): readonly number[] =>
    readings
      .filter(({ source, term }) => source === wanted && term.free === 0)
      .map(({ term, scale }) => (scale ? (numberOf(term) + 0.5) / numberOf(scale) : numberOf(term)));
  return {
    request: request ? { ...(realIn(world, () => anyArguments(request, args)) as object), tag } : 'migrate',
    caller: realIn(world, () => caller) as string | null,
    nowMs: numberOf(nowMs),
    readings: { clock: valuesOf('clock'), random: valuesOf('random').filter((value) => value >= 0 && value < 1) },
  };
};

/** A larger state would fork each request too often. */
const sampledScalarsMax = 60;
const walkLengthMax = 8;
const walkMissesMax = 4;

class Search {
  found: Counterexample | undefined;
  readonly #latest: Definition;
  readonly #goals: Goals;
  readonly #solver: Solver;
  /** The solver's count of queries at which the current phase ends. */
  #queriesMax = 0;

  constructor(latest: Definition, goals: Goals, solver: Solver) {
    this.#latest = latest;
    this.#goals = goals;
    this.#solver = solver;
  }

  breadthFirst(starts: readonly Node[], queries: number): void {
    this.#queriesMax = this.#solver.queries + queries;
    for (let level = starts; level.length > 0 && this.#goesOn;)
      level = level.flatMap((node) => this.#tagsAt(node).flatMap((tag) => this.#expand(node, tag)));
  }

  /** Each walk uses only some kinds of request, so that it can repeat one. */
  walk(starts: readonly Node[], queries: number, random: Random): void {
    this.#queriesMax = this.#solver.queries + queries;
    for (let walks = 0; walks < queries && this.#goesOn && starts.length > 0; walks++) {
      let node = random.pick(starts);
      const share = random.pick([0.4, 1]);
      const length = random.pick([1, 2, walkLengthMax]);
      const avoided = this.#tagsAt(node).filter(() => !random.chance(share));
      for (let misses = 0; node.steps.length < length && misses < walkMissesMax && this.#goesOn;) {
        const tags = this.#tagsAt(node).filter((tag) => tag === '' || !avoided.includes(tag));
        const next = tags.length > 0 ? this.#expand(node, random.pick(tags)) : [];
        if (next.length > 0) node = random.pick(next);
        else misses++;
      }
    }
  }

  get #goesOn(): boolean {
    return this.found === undefined && this.#solver.queries < this.#queriesMax;
  }

  /** The empty tag stands for the migration. */
  #tagsAt({ service }: Node): readonly string[] {
    const tags = [...service.requests]
      .filter(([tag, { isRead }]) => !isRead || this.#goals.requests.has(tag))
      .map(([tag]) => tag);
    return service === this.#latest ? tags : ['', ...tags];
  }

  /** Tries the paths of `tag` after `node`, and returns those that change the state. */
  #expand(node: Node, tag: string): readonly Node[] {
    if (!this.#goesOn) return [];
    const request = node.service.requests.get(tag);
    const service = request
      ? node.service
      : (versionsOf(this.#latest).find(({ previous }) => previous === node.service) as Definition);
    const nowMs = request?.isTimed === false ? node.nowMs : newGhosts().nowMs;
    const start = T.and(node.condition, T.le(node.nowMs, nowMs));
    const slot = Slot.of('args');
    const caller = request ? anyCaller(request, Slot.of('caller')) : null;
    const records: { readonly readings: P.Reading[]; readonly demands: P.Demand[] }[] = [];
    const run = (): Outcome & { readonly args?: V.Value } => {
      records.push({ readings: [], demands: [] });
      Object.assign(P.here, records.at(-1));
      const args = request && anyArguments(request, slot);
      return request
        ? { ...applyRequest({ service, nowMs }, request, node.state, args, caller), args }
        : applyMigration({ service, nowMs }, node.state);
    };
    const [paths] = P.demanding(() => P.explore(run, { assumed: [start] }));
    return paths.flatMap((path, i) => {
      const { value, stop } = path;
      const { readings, demands } = records[i] as (typeof records)[number];
      const after = value?.next === undefined ? undefined : stored(value.next);
      const steps = [...node.steps, { tag, request, args: slot, caller, nowMs, readings }];
      const next = { ...node, steps, service, state: after, nowMs, condition: T.and(start, P.conditionOf(path)) };
      const isWanted = service === this.#latest && this.#goals.requests.has(tag || 'migrate');
      if (!this.#goesOn || (after === undefined && !isWanted) || !this.#isPossible(next.condition)) return [];
      const claims = isWanted ? demands.map(({ given, claim }) => T.implies(given, claim)) : [];
      if (isWanted && isError(stop)) claims.push(T.FALSE);
      if (isWanted && value && request)
        for (const [, { goal }] of stepFormulas(service, {
          tag,
          before: node.state,
          args: value.args,
          reply: value.reply,
          after,
          condition: next.condition,
        }))
          claims.push(goal);
      for (const name of service === this.#latest && after !== undefined ? this.#goals.invariants : [])
        claims.push(formulaOf(lift(service.invariants[name]), [after], next.condition, true).goal);
      for (const claim of new Set(claims)) this.#refute(next, claim);
      return after === undefined ? [] : [next];
    });
  }

  #isPossible(condition: T.Term): boolean {
    return condition !== T.FALSE && this.#solver.ask([condition], [], (query) => query.check()) === 'sat';
  }

  #refute({ sample, steps, condition }: Node, claim: T.Term): void {
    const formula = T.and(condition, refutationOf(claim));
    if (this.found !== undefined || !this.#isPossible(formula)) return;
    const real = this.#solver.ask(
      [formula, withRealStrings(formula)],
      [],
      (query) => {
        const world = query.check() === 'sat' ? query.world() : undefined;
        return world && steps.map((step) => realStep(step, world));
      },
      { hasWideBounds: true, hasRealProducts: true },
    );
    if (real === undefined) return;
    this.found = replay(this.#latest, { start: sample.start, steps: [...sample.steps, ...real] });
  }
}

const nodeOf = (sample: Sample): Node => ({
  sample,
  steps: [],
  service: sample.service,
  state: stored(lift(sample.state)),
  nowMs: T.int(sample.nowMs),
  condition: T.TRUE,
});

/** It ends after about `queries` queries. */
export const searchTrace = (
  latest: Definition,
  goals: Goals,
  samples: readonly Sample[],
  solver: Solver,
  queries: number,
  random: Random,
): Counterexample | undefined => {
  const search = new Search(latest, goals, solver);
  const initial = versionsOf(latest)
    .toReversed()
    .map((service) => nodeOf({ start: service, steps: [], service, state: service.init, nowMs: 0 }));
  P.here.isSearching = true;
  try {
    search.breadthFirst(initial, queries / 2);
    const small = samples.filter(({ state }) => scalarsIn(state, false).length <= sampledScalarsMax);
    search.walk(small.map(nodeOf), queries / 4, random);
    search.walk(initial, queries / 4, random);
  } finally {
    P.here.isSearching = false;
  }
  return search.found;
};
