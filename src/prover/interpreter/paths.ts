/** Enumerates the paths of a function, by running it again for each sequence of decisions. */
import { evaluate } from '../logic/evaluate.js';
import * as T from '../logic/terms.js';
import type { Place } from './sources.js';

/** Ends a path. It is no `Error`, because a stack trace for each path would be slow. */
export abstract class Stop {}

/** The user's code throws. */
export class Thrown extends Stop {
  readonly place: Place | undefined = here.place;
  constructor(readonly why: string) {
    super();
  }
}

/** The path leaves the supported subset. A proof must show that it cannot be reached. */
export class Refused extends Stop {
  readonly place: Place | undefined;
  constructor(
    readonly why: string,
    place: Place | undefined = here.place,
  ) {
    super();
    this.place = place;
  }
}

/** No real execution takes the path. */
export class Impossible extends Stop {}

export const fail = (why: string): never => {
  throw new Thrown(why);
};

export const refuse = (why: string): never => {
  throw new Refused(why);
};

export const impossible = (): never => {
  throw new Impossible();
};

/** For code that JavaScript may not run at all. An exception must then not count as the outcome of the path. */
export const refusingThrows = <A>(where: string, work: () => A): A => {
  try {
    return work();
  } catch (stop) {
    throw stop instanceof Thrown ? new Refused(`${where}, ${stop.why}`, stop.place) : stop;
  }
};

/** The code has more paths than a proof can handle. */
export class TooManyPaths extends Error {
  readonly place: Place | undefined = here.place;
}

/** What must hold at some point of a path: that a number is `exact`, or that the code is `valid` for its caller. */
export interface Demand {
  readonly kind: 'exact' | 'valid';
  /** A loop adds what it knows about its partial sums. */
  given: T.Term;
  readonly claim: T.Term;
  readonly why: string;
  readonly place: Place | undefined;
}

/** A variable or an object that the code may change. */
export interface Holder {
  /** When it was created, on the clock of `here`. */
  readonly born: number;
  /** Whether it can never change, as the state cannot. */
  isFixed: boolean;
  /** Whether a callback that runs again later has read it. */
  isPinned?: boolean;
}

export interface ExploreOptions {
  /** What holds on every path. */
  readonly assumed?: readonly T.Term[];
  /** The number of variables that come into scope. */
  readonly binds?: number;
  /** Whether the first of them is the key of a row. */
  readonly isKeyed?: boolean;
  /** The body may change only these, and what it has created itself. */
  readonly writable?: readonly Holder[];
  /** Takes only the path of this world. */
  readonly world?: T.World;
  /** Prunes a path for whose condition it returns false. */
  readonly mayHold?: (condition: T.Term) => boolean;
}

/** The decisions of a path: each term, and the side that was taken. */
interface Decisions {
  readonly conditions: T.Term[];
  readonly trail: boolean[];
}

export interface Path<A> extends Decisions {
  readonly value?: A;
  readonly stop?: Stop;
}

interface Run extends Decisions, ExploreOptions {
  readonly outer: Run | undefined;
  /** The number of variables in scope. */
  readonly depth: number;
  /** The keys of the rows that the enclosing loops visit. */
  readonly keys: readonly T.Term[];
  readonly known: Map<T.Term, boolean>;
  readonly pending: boolean[][];
  /** What was born earlier cannot be changed, except for `writable`. */
  start: number;
  writable?: readonly Holder[];
}

/** A clock or a random source that the code has read. `scale` is the factor of a random fraction. */
export interface Reading {
  readonly source: 'clock' | 'random';
  readonly term: T.Term;
  readonly scale?: T.Term;
}

/** The state of the interpreter. Every operation on a value may fork, so it is not passed to each. */
interface Machine {
  run: Run | undefined;
  place: Place | undefined;
  clock: number;
  /** Numbers the open values of a path. */
  serial: number;
  /** What was born before this time is pinned when it is read. */
  pinning: number;
  demands: Demand[];
  readings: Reading[];
  /** Set in the search for a trace. Its result is replayed, so any order of a map will do. */
  isSearching: boolean;
  callDepth: number;
  /** Whether some code has compared strings in the locale of this process. */
  usesLocale: boolean;
  /** The literals that the code mentions, from which lemmas and traces are guessed. */
  readonly constants: Set<number | string>;
  readonly choosers: Map<string, T.Unknown>;
}

const newMachine = (): Machine => ({
  run: undefined,
  place: undefined,
  clock: 0,
  serial: 0,
  pinning: 0,
  demands: [],
  readings: [],
  isSearching: false,
  callDepth: 0,
  usesLocale: false,
  constants: new Set(),
  choosers: new Map(),
});

export const here: Machine = newMachine();

/** Starts a proof, also after one that was interrupted. */
export const resetMachine = (): void => void Object.assign(here, newMachine());

export const currentRun = (): Run => here.run as Run;

const decisionsMax = 400;
const pathsMax = 5000;
/** Free variables are the bits of a 32-bit mask. */
const depthMax = 24;

const learn = (known: Map<T.Term, boolean>, term: T.Term, value: boolean): void => {
  if (term.op === 'not') learn(known, T.arg(term, 0), !value);
  else known.set(term, value);
  if (term.op === (value ? 'and' : 'or')) for (const part of term.args) learn(known, part, value);
};

const recall = (term: T.Term): boolean | undefined => {
  if (term === T.TRUE || term === T.FALSE) return term === T.TRUE;
  const isNegated = term.op === 'not';
  for (let { run } = here; run !== undefined; run = run.outer) {
    const value = run.known.get(isNegated ? T.arg(term, 0) : term);
    if (value !== undefined) return value !== isNegated;
  }
  return undefined;
};

/** Whether the path has established `term`. It causes no fork. */
export const isKnown = (term: T.Term): boolean => recall(term) === true;

/** Records a fact that follows from the path, so that it causes no fork. */
export const note = (term: T.Term): void => learn(currentRun().known, term, true);

export const conditionOf = ({ conditions, trail }: Decisions): T.Term =>
  T.and(...conditions.map((condition, i) => (trail[i] ? condition : T.not(condition))));

const decide = (run: Run, term: T.Term): boolean => {
  if (run.world !== undefined) return evaluate(term, run.world) === true;
  if (run.mayHold?.(T.and(conditionOf(run), term)) === false) return false;
  if (run.mayHold?.(T.and(conditionOf(run), T.not(term))) !== false) run.pending.push([...run.trail, false]);
  return true;
};

/** Whether `term` holds on this path. If it may or may not, another path takes the other side. */
export const branch = (term: T.Term): boolean => {
  const known = recall(term);
  if (known !== undefined) return known;
  const run = currentRun();
  const index = run.conditions.length;
  if (index > decisionsMax) refuse(`a path has more than ${decisionsMax} decisions`);
  if (index === run.trail.length) run.trail.push(decide(run, term));
  const value = run.trail[index] as boolean;
  run.conditions.push(term);
  learn(run.known, term, value);
  return value;
};

/**
 * Goes on with `term`, which only a limit of JavaScript makes true. If the path has ruled it out, it is refused:
 * without any possible path, a claim would count as true.
 */
export const presume = (term: T.Term, why: string): void => {
  if (recall(term) === false) refuse(why);
  if (!branch(term)) impossible();
};

/** All paths of `body`. */
export const explore = <A>(body: () => A, options: ExploreOptions = {}): Path<A>[] => {
  const { run: outer, serial, place } = here;
  const level = outer?.depth ?? 0;
  const depth = level + (options.binds ?? 0);
  if (depth > depthMax) refuse('the loops are nested too deeply');
  const keys = [...(outer?.keys ?? []), ...(options.isKeyed ? [T.variable(level)] : [])];
  const paths: Path<A>[] = [];
  const pending: boolean[][] = [[]];
  let serialMax = serial;
  try {
    for (let trail = pending.pop(); trail !== undefined; trail = pending.pop()) {
      if (paths.length >= pathsMax) throw new TooManyPaths(`the code has more than ${pathsMax} paths`);
      const conditions: T.Term[] = [];
      const run: Run = {
        ...options,
        outer,
        depth,
        keys,
        pending,
        trail,
        conditions,
        known: new Map(),
        start: ++here.clock,
      };
      Object.assign(here, { run, serial, place });
      for (const term of options.assumed ?? []) note(term);
      try {
        paths.push({ value: body(), conditions, trail });
      } catch (stop) {
        if (!(stop instanceof Stop)) throw stop;
        paths.push({ stop, conditions, trail });
      }
      if (conditions.length !== trail.length) throw new Error('two runs of the same decisions differ');
      serialMax = Math.max(serialMax, here.serial);
    }
  } finally {
    Object.assign(here, { run: outer, serial: serialMax, place });
  }
  return paths;
};

/** One term for all paths. `fallback` is the result if no path is possible. */
export const merge = <A>(paths: readonly Path<A>[], leaf: (path: Path<A>) => T.Term, fallback: T.Term): T.Term => {
  const visit = (group: readonly Path<A>[], level: number): T.Term | undefined => {
    const [first] = group;
    if (first === undefined) return undefined;
    const condition = first.conditions[level];
    if (group.some(({ conditions }) => conditions[level] !== condition))
      throw new Error('two runs of the same decisions differ');
    if (condition === undefined) return first.stop instanceof Impossible ? undefined : leaf(first);
    const [yes, no] = [true, false].map((side) =>
      visit(
        group.filter(({ trail }) => trail[level] === side),
        level + 1,
      ),
    );
    return yes && no ? T.ite(condition, yes, no) : (yes ?? no);
  };
  return visit(paths, 0) ?? fallback;
};

type Meaning = Pick<T.Unknown, 'range' | 'value' | 'fact'>;

/**
 * A function that the encoding leaves open. It is a new one in each turn of the enclosing loops. `kind` must determine
 * `sort` and `meaning`, because each run of a path must get the same function.
 */
export const chooser = (kind: string, sort: T.Sort, meaning: Meaning = {}): ((...args: T.Term[]) => T.Term) => {
  const { keys } = currentRun();
  const value = (world: T.World): boolean | bigint =>
    sort === 'Bool' ? world.choose(2) === 1 : BigInt(world.choose(4));
  const name = `${kind} ${++here.serial} ${keys.length}`;
  const fn = here.choosers.getOrInsertComputed(name, () => T.declare(sort, { value, ...meaning }));
  return (...args) => T.app(fn, [...args, ...keys]);
};

export const anyBoolean = (): T.Term => chooser('Boolean', 'Bool')();
export const anyInteger = (): T.Term => chooser('integer', 'Int')();
/** From 0 to the largest size of a collection. */
export const anyCount = (): T.Term => chooser('count', 'Int', { range: T.rangeOf(0, T.rowsMax) })();

/** A key for which `quantifier` fails. */
export const witness = (quantifier: T.Term, isFirst: boolean): T.Term =>
  T.pick(quantifier, ++here.serial, isFirst, currentRun().keys);

/** Obliges the proof to show that `claim` holds at this point of the path. */
export const demand = (
  kind: Demand['kind'],
  claim: T.Term,
  why: string,
  place: Place | undefined = here.place,
): void => {
  if (claim === T.TRUE) return;
  const given: T.Term[] = [];
  for (let { run } = here; run !== undefined; run = run.outer) given.push(conditionOf(run), ...(run.assumed ?? []));
  here.demands.push({ kind, given: T.and(...given), claim, why, place });
};

/** Runs `work`, and returns its result with the demands that it has made. */
export const demanding = <A>(work: () => A): readonly [A, readonly Demand[]] => {
  const outer = here.demands;
  const demands: Demand[] = [];
  here.demands = demands;
  try {
    return [work(), demands];
  } finally {
    here.demands = outer;
  }
};

/** Runs `work`. What it reads of the present values can then no longer be changed. */
export const pinningReads = <A>(work: () => A): A => {
  const { pinning } = here;
  here.pinning = here.clock + 1;
  try {
    return work();
  } finally {
    here.pinning = pinning;
  }
};

export const read = <H extends Holder>(holder: H): H => {
  if (holder.born < here.pinning) holder.isPinned = true;
  return holder;
};

export const write = <H extends Holder>(holder: H): H => {
  const { start, writable } = currentRun();
  if (holder.isFixed) refuse('this changes the state, an argument or a value of the module in place: change a copy');
  if (holder.isPinned) refuse('this changes a value that an earlier map or filter has read: use a new variable');
  if (holder.born < start && !writable?.includes(holder))
    refuse('this changes a value from outside a loop over a collection of any size: use map, filter, every or reduce');
  return holder;
};
