/** Queries to Z3. Their limit counts the solver's own steps, so the machine's load does not change a result. */
import { forgetConstants, Instances } from './axioms.js';
import { integer, SmtWriter } from './smt-writer.js';
import * as T from './terms.js';
import type { Z3 } from './z3.js';

export type Answer = 'sat' | 'unsat' | 'unknown';

/** The proof cannot go on. The message says why. */
export class Undecided extends Error {}

export interface QueryOptions {
  /** How often the quantifiers are instantiated. By default 2. */
  readonly rounds?: number;
  /** Whether bounds such as 2^53 are asserted too. They slow the solver down, and only overflow depends on them. */
  readonly hasWideBounds?: boolean;
  /** Whether a model must give each product of unknowns its real value, as that of a trace must. */
  readonly hasRealProducts?: boolean;
}

const stepsPerQuery = 5_000_000;
/** Arguments are copied to the WebAssembly stack, so a script is passed in pieces. */
const pieceLength = 100_000;
const commandLengthMax = 4_000_000;
/** A model may have an array of any length, of which a report needs only the start. */
const shownItemsMax = 8;

/** Some asserted formulas, and optional ones that each check may assume. */
export class Query {
  readonly #solver: Solver;
  readonly #writer: SmtWriter;
  readonly #instances: Instances;
  readonly #flags: ReadonlyMap<T.Term, string>;
  #disjunctions = 0;

  constructor(solver: Solver, given: readonly T.Term[], optional: readonly T.Term[], options: QueryOptions) {
    this.#solver = solver;
    this.#writer = new SmtWriter(options.hasRealProducts !== true);
    this.#instances = new Instances([...given, ...optional], options.rounds ?? 2);
    this.#flags = new Map([...new Set(optional)].map((formula, i) => [formula, `o${i}`]));
    const writer = this.#writer;
    const commands = [
      ...[...given, ...this.#instances.facts].map((formula) => `(assert ${writer.write(formula)})`),
      ...this.#instances.bounded.flatMap((term) => this.#boundsOf(term, options.hasWideBounds === true)),
      ...[...this.#flags].map(([one, flag]) => `(declare-const ${flag} Bool)(assert (= ${flag} ${writer.write(one)}))`),
    ];
    solver.assert([...writer.declarations.values(), ...commands]);
  }

  /** Whether the formulas `assumed` can hold, together with one of `anyOf` if that is given. */
  check(assumed: readonly T.Term[] = [], anyOf?: readonly T.Term[]): Answer {
    const names = this.#namesOf(assumed);
    if (anyOf !== undefined) {
      const name = `a${++this.#disjunctions}`;
      const disjunction = `(or false ${this.#namesOf(anyOf).join(' ')})`;
      this.#solver.assert([`(declare-const ${name} Bool)(assert (=> ${name} ${disjunction}))`]);
      names.push(name);
    }
    return this.#solver.check(names);
  }

  /** After `sat`: the formulas that hold in the model. */
  holding(formulas: readonly T.Term[]): ReadonlySet<T.Term> {
    const output = this.#solver.send(`(get-value (${this.#namesOf(formulas).join(' ')}))`);
    return new Set(formulas.filter((formula) => output.includes(`(${this.#flags.get(formula)} true)`)));
  }

  /** After `unsat`: assumed formulas that suffice for it. */
  core(): ReadonlySet<T.Term> {
    const names = new Set(this.#solver.send('(get-unsat-core)').slice(1, -1).split(/\s+/));
    return new Set([...this.#flags].flatMap(([formula, flag]) => (names.has(flag) ? [formula] : [])));
  }

  /** After `sat`: the model. Its maps have only the keys that the query mentions. */
  world(): T.World {
    const writer = this.#writer;
    const names = new Map<bigint, number>();
    const apply: T.World['apply'] = (fn, args) => {
      if (writer.declarations.has(`f${fn.id}`))
        return this.#valueOf(args.length === 0 ? `f${fn.id}` : `(f${fn.id} ${args.map(integer).join(' ')})`);
      if (fn.sort === 'Bool') return false;
      const { min = 0n, max = 0n } = fn.range ?? {};
      return min > 0n ? min : max < 0n ? max : 0n;
    };
    const keys: T.World['keys'] = (table, outer) => {
      const length = table.length?.(outer.map(T.int));
      if (length?.op === 'app') {
        const count = Math.min(shownItemsMax, Number(apply(length.fn, outer)));
        return Array.from({ length: count }, (_, i) => BigInt(i));
      }
      const mentioned = this.#instances.keysOf(table).map((key) => this.#valueOf(writer.write(key)) as bigint);
      return [...new Set(mentioned)].filter((key) => apply(table, [...outer, key]));
    };
    const decode: T.World['decode'] = (code, type) => {
      const literal = [...writer.codes].find(([, other]) => other === code)?.[0];
      const index = names.getOrInsert(code, names.size);
      if (type === 'float') return index + 0.5;
      if (type === 'bytes') return new Uint8Array();
      const unused = [...'abcdefghijklmnopqrstuvwxyz'].filter((letter) => !writer.codes.has(letter));
      return literal ?? unused[index] ?? `k${index}`;
    };
    return {
      apply,
      keys,
      decode,
      codeOf: (value) => writer.codeOf(String(value)),
      input: () => undefined,
      choose: () => 0,
    };
  }

  #namesOf(formulas: readonly T.Term[]): string[] {
    return formulas.map((formula) => this.#flags.get(formula) as string);
  }

  #valueOf(expression: string): bigint | boolean {
    const output = this.#solver.send(`(get-value (${expression}))`);
    const [, minus, value] = /(\(-\s+)?(\d+|true|false)\)+$/.exec(output) ?? [];
    if (value === undefined) throw new Undecided(`the solver printed ${output.slice(0, 300)} in the place of a value`);
    if (value === 'true' || value === 'false') return value === 'true';
    return minus === undefined ? BigInt(value) : -BigInt(value);
  }

  #boundsOf(term: T.Term, hasWideBounds: boolean): readonly string[] {
    const { min, max } = term.range;
    const isInput = term.op === 'app' && term.fn.input !== undefined;
    const matters = (bound: bigint | undefined): bound is bigint =>
      bound !== undefined && (hasWideBounds || isInput || (bound < T.rowsMax && bound > -T.rowsMax));
    return [
      ...(matters(min) ? [`(assert (<= ${integer(min)} ${this.#writer.write(term)}))`] : []),
      ...(matters(max) ? [`(assert (<= ${this.#writer.write(term)} ${integer(max)}))`] : []),
    ];
  }
}

/** The solver of one proof. It frees the terms of earlier proofs. */
export class Solver {
  queries = 0;
  /** The queries that reached their limit. */
  undecided = 0;
  readonly #z3: Z3;
  readonly #effort: number;
  readonly #possible = new Map<T.Term, boolean>();

  constructor(z3: Z3, effort: number) {
    this.#z3 = z3;
    this.#effort = effort;
    T.forgetTerms();
    forgetConstants();
    this.send('(set-option :produce-unsat-cores true)');
  }

  /** Asserts `given` while `work` runs. Queries cannot be nested. */
  ask<A>(
    given: readonly T.Term[],
    optional: readonly T.Term[],
    work: (query: Query) => A,
    options: QueryOptions = {},
  ): A {
    this.send('(push)');
    try {
      return work(new Query(this, given, optional, options));
    } finally {
      this.send('(pop)');
    }
  }

  /** False only if the path's condition contradicts itself. A query costs more than a path, so few are asked. */
  readonly mayHold = (condition: T.Term): boolean => {
    const bounds = condition.args.filter((part) => (part.op === 'not' ? T.arg(part, 0) : part).op === 'le');
    if (condition.op !== 'and' || bounds.length < 3) return condition !== T.FALSE;
    const isPossible = (): boolean => this.ask([condition], [], (query) => query.check(), { rounds: 0 }) !== 'unsat';
    return this.#possible.getOrInsertComputed(condition, isPossible);
  };

  send(commands: string): string {
    if (commands.length > commandLengthMax) throw new Undecided('a formula is too large for the solver');
    const output = this.#z3.send(commands);
    if (output.includes('(error')) throw new Undecided(`the solver printed ${output.slice(0, 300)}`);
    return output;
  }

  assert(commands: readonly string[]): void {
    let piece = '';
    for (const command of commands) {
      piece += `${command}\n`;
      if (piece.length < pieceLength) continue;
      this.send(piece);
      piece = '';
    }
    this.send(piece);
  }

  check(assumed: readonly string[]): Answer {
    this.queries++;
    const limit = Math.min(2 ** 32 - 1, stepsPerQuery * this.#effort);
    const answer = this.#z3.send(`(set-option :rlimit ${limit})(check-sat-assuming (${assumed.join(' ')}))`);
    // The limit would also interrupt later assertions.
    this.send('(set-option :rlimit 0)');
    if (answer === 'sat' || answer === 'unsat') return answer;
    if (answer !== 'unknown' && !/resource limit|canceled/.test(answer))
      throw new Undecided(`the solver printed ${answer.slice(0, 300)}`);
    this.undecided++;
    return 'unknown';
  }
}
