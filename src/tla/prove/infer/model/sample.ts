/** A state of a world, with the values of atoms in it. */
import type { Evaluator } from '../../../compiler/compiler.js';
import type { State } from '../../../compiler/emitter.js';
import { TlaError } from '../../../syntax/source.js';
import { hashA, hashB } from '../../../values/hash.js';
import { has } from '../../../values/sets.js';
import { itemsOf, SetValue, type Value } from '../../../values/value.js';
import type { Domain } from '../language/domains.js';
import { choicesOf } from '../language/formula.js';
import type { Template } from '../language/language.js';
import { keyOf } from '../language/print.js';
import { integersIn } from './bounds.js';
import { ifDefined } from './expressions.js';
import type { World } from './world.js';

/** The values of a quantifier's variables. */
export type Binding = readonly Value[];

interface CompiledDomain {
  readonly sets: readonly (Evaluator | undefined)[];
  readonly tests: readonly (Evaluator | undefined)[];
  /** The bindings of a finite sort are the same in every state. */
  fixed?: readonly Binding[];
}

interface Code {
  readonly domains: CompiledDomain[];
  readonly atoms: Evaluator[];
}

const codes = new WeakMap<World, Code>();

const codeOf = (world: World): Code => {
  const code = codes.get(world) ?? { domains: [], atoms: [] };
  codes.set(world, code);
  return code;
};

const undefinedAtom: Evaluator = () => 0;

/** Compile all the atoms of a shape before calling one, because they then share a program. */
export const evaluatorOf = (world: World, { id, text, domains }: Template): Evaluator => {
  const { atoms } = codeOf(world);
  atoms[id] ??= world.compile(text, domains.flatMap(({ ranges }) => ranges).length) ?? undefinedAtom;
  return atoms[id];
};

const compileDomain = (world: World, { ranges, tests }: Domain): CompiledDomain => {
  const bounds = ranges.map(({ bound }) => bound);
  return {
    sets: ranges.map(({ set }, i) => world.compile(keyOf(set, bounds.slice(0, i)), i)),
    tests: tests.map((test) => world.compile(keyOf(test, bounds), bounds.length)),
  };
};

/** A hash of some variables of a state. */
export const fingerprintOf = (state: State, slots: Iterable<number> = state.keys()): number => {
  let a = 0;
  let b = 0;
  for (const slot of slots) {
    a = Math.imul(a ^ (a >>> 15) ^ hashA(state[slot] as Value), 0x9e3779b1);
    b = Math.imul((b ^ (b >>> 13)) + hashB(state[slot] as Value), 0x85ebca6b);
  }
  return (a >>> 0) * 2 ** 20 + (b >>> 12);
};

export class Sample {
  readonly world: World;
  readonly state: State;
  readonly #bindings: (readonly Binding[])[] = [];
  #tables: Map<Template, Uint8Array> | undefined;

  constructor(world: World, state: State) {
    this.world = world;
    this.state = state;
  }

  bindingsOf(domain: Domain): readonly Binding[] {
    this.#bindings[domain.id] ??= this.#enumerate(domain);
    return this.#bindings[domain.id] as readonly Binding[];
  }

  /** The atom's truth value. If it has none, the template is marked as broken. */
  test(template: Template, evaluate: Evaluator, locals: readonly Value[]): boolean {
    try {
      const value = evaluate(this.state, undefined, locals);
      if (typeof value === 'boolean') return value;
    } catch (error) {
      if (!(error instanceof TlaError)) throw error;
    }
    template.isBroken = true;
    return false;
  }

  /** The atom's value for each choice of bindings. The last domain varies fastest. */
  tableOf(template: Template): Uint8Array {
    this.#tables ??= new Map();
    let table = this.#tables.get(template);
    if (table !== undefined) return table;
    const evaluate = evaluatorOf(this.world, template);
    const lists = template.domains.map((domain) => this.bindingsOf(domain));
    const choices = lists.reduce<readonly Binding[]>(
      (heads, list) => choicesOf([heads, list]).map(([a, b]) => (a as Binding).concat(b as Binding)),
      [[]],
    );
    table = new Uint8Array(choices.length);
    for (let i = 0; i < choices.length && !template.isBroken; i++)
      table[i] = Number(this.test(template, evaluate, choices[i] as Binding));
    this.#tables.set(template, table);
    return table;
  }

  /** Frees the tables. */
  forget(): void {
    this.#tables = undefined;
  }

  /** An infinite set of integers is cut off just above the numbers in the state. */
  #itemsOf(set: Value | undefined): readonly Value[] {
    if (!(set instanceof SetValue)) return [];
    if (set.rule?.sizeMax !== Number.POSITIVE_INFINITY) return itemsOf(set);
    const numbers = new Set([0, ...this.state.flatMap(integersIn).flatMap((n) => [n, n + 1])]);
    return [...numbers].filter((n) => has(set, n));
  }

  #enumerate(domain: Domain): readonly Binding[] {
    const { domains } = codeOf(this.world);
    domains[domain.id] ??= compileDomain(this.world, domain);
    const compiled = domains[domain.id] as CompiledDomain;
    if (compiled.fixed !== undefined) return compiled.fixed;
    const valueFor = (evaluate: Evaluator | undefined, locals: Binding): Value | undefined =>
      ifDefined(() => evaluate?.(this.state, undefined, locals));
    const bindings = compiled.sets
      .reduce<Binding[]>(
        (heads, set) => heads.flatMap((head) => this.#itemsOf(valueFor(set, head)).map((item) => [...head, item])),
        [[]],
      )
      .filter((binding) => compiled.tests.every((test) => valueFor(test, binding) === true));
    const set = domain.sort && valueFor(compiled.sets[0], []);
    if (set instanceof SetValue && set.items !== undefined) compiled.fixed = bindings;
    return bindings;
  }
}
