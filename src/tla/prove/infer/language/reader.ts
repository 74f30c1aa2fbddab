/** Turns the terms of a loaded module into formulas that can be written at the module's end. */
import type { Scope } from '../../../modules/scope.js';
import {
  argOf,
  type Local,
  type Operator,
  type Term,
  type TermOf,
  variableDeclaredBy,
} from '../../../modules/terms.js';
import { asText, elementsOf } from '../../../values/expect.js';
import { show } from '../../../values/show.js';
import { hintOf } from '../../hints.js';
import { binder, boundTo, builtin, indexed, literal } from './formula.js';
import type { Bound, Formula } from './tree.js';

type Locals = ReadonlyMap<Local, Formula>;

const formNames: Readonly<Record<string, string>> = {
  and: '/\\',
  or: '\\/',
  not: '~',
  implies: '=>',
  if: 'IF',
  set: '{}',
  tuple: '<<>>',
  product: '\\X',
  record: '|->',
  recordSet: ':',
  functionSet: '->',
  index: '[]',
  prime: "'",
  unchanged: 'UNCHANGED',
  forall: '\\A',
  exists: '\\E',
  choose: 'CHOOSE',
  filter: '{x : P}',
  map: '{e : x}',
  function: '[x |-> e]',
};

const opaque = (args: readonly Formula[] = []): Formula => ({ kind: 'opaque', name: '?', args });

const componentOf = (tuple: Formula, index: number): Formula => indexed(tuple, literal(String(index + 1)));

/** CASE as a chain of IF. Without OTHER, the last arm is taken if no other applies. */
const armsOf = ([guard, value, ...rest]: readonly Formula[]): Formula => {
  if (value === undefined) return guard as Formula;
  return rest.length === 0 ? value : builtin('IF', guard as Formula, value, armsOf(rest));
};

export class Reader {
  readonly #scope: Scope;
  readonly #expansions = new Map<Operator, NonNullable<Formula['expand']>>();

  constructor(scope: Scope) {
    this.#scope = scope;
  }

  /** The term must not be recursive. The prover refuses such a term first. */
  read(term: Term, locals: Locals = new Map()): Formula {
    const all = (terms: readonly Term[]): Formula[] => terms.map((arg) => this.read(arg, locals));
    const name = formNames[term.kind];
    switch (term.kind) {
      case 'value':
        return literal(show(term.value));
      case 'local':
        return (term.args.length === 0 ? locals.get(term.local) : undefined) ?? opaque(all(term.args));
      case 'call':
        if (hintOf(term) === 'By') return this.read(argOf(term, 0), locals);
        return { ...this.applied(term.operator, all(term.args), locals), origin: term };
      case 'let':
      case 'square':
        return this.read(argOf(term, 0), locals);
      case 'binder':
        return this.#readBinder(term, locals);
      case 'case':
        return armsOf(all(term.args));
      case 'record':
      case 'recordSet': {
        const fields = elementsOf((argOf(term, 0) as TermOf<'value'>).value).map(asText);
        return { ...builtin(name as string, ...all(term.args.slice(1))), fields };
      }
      default:
        return name === undefined ? opaque(all(term.args)) : builtin(name, ...all(term.args));
    }
  }

  /** A definition that has no name at the module's end, such as one of a LET or of an instance, is expanded. */
  applied(operator: Operator, args: readonly Formula[], locals: Locals = new Map()): Formula {
    const { name, body, parameters, declares } = operator;
    if (body === undefined) {
      if (declares === undefined) return builtin(name, ...args);
      return { kind: variableDeclaredBy(operator) === undefined ? 'constant' : 'variable', name, args };
    }
    const expand = (given: readonly Formula[]): Formula =>
      this.read(body, new Map([...locals, ...parameters.map((local, i) => [local, given[i] as Formula] as const)]));
    const meaning = this.#scope.lookUp(name);
    if (meaning?.kind !== 'operator' || meaning.operator !== operator) return expand(args);
    if (!this.#expansions.has(operator)) this.#expansions.set(operator, expand);
    return { kind: 'defined', name, args, expand: this.#expansions.get(operator) ?? expand };
  }

  #readBinder(term: TermOf<'binder'>, outer: Locals): Formula {
    const { form, patterns } = term;
    const heads = term.args.slice(0, -1).map((arg) => this.read(arg, outer));
    const locals = new Map(outer);
    if (form === 'except') {
      locals.set(patterns[0]?.locals[0] as Local, heads.reduce(indexed));
      return builtin('EXCEPT', ...heads, this.read(argOf(term, -1), locals));
    }
    const name = formNames[form];
    if (name === undefined) return opaque([this.read(argOf(term, -1), locals)]);
    // Only quantifiers nest. The other binders range over the product of their domains.
    const isJoint = patterns.length > 1 && form !== 'forall' && form !== 'exists';
    const domains = isJoint ? [builtin('\\X', ...heads)] : heads;
    const bounds = domains.map((): Bound => ({ type: { kind: 'unknown' } }));
    for (const [i, pattern] of patterns.entries()) {
      const element = isJoint ? componentOf(boundTo(bounds[0] as Bound), i) : boundTo(bounds[i] as Bound);
      for (const [j, local] of pattern.locals.entries())
        locals.set(local, pattern.isTuple ? componentOf(element, j) : element);
    }
    return bounds.reduceRight(
      (body, bound, i) => binder(name, bound, domains[i] as Formula, body),
      this.read(argOf(term, -1), locals),
    );
  }
}
