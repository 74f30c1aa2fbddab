/** Lowers TLA+ expressions. Arguments and LET definitions that may not be needed become delayed values. */

import { type Analysis, levels } from '../../modules/facts.js';
import { substituted } from '../../modules/substitute.js';
import { argOf, type Operator, type Term, type TermOf, variableDeclaredBy } from '../../modules/terms.js';
import { placeOf, type Span, TlaError } from '../../syntax/source.js';
import { isFieldName, isModelValue, smallSizeMax } from '../values/data.js';
import { fromValue, type Semantics } from '../values/library.js';
import { functionAt, lowerBinder, recursiveFunction } from './binders.js';
import { changedResultOf } from './changed-results.js';
import { type Environment, extended, type Lowerer, type Meaning } from './environment.js';
import { fieldsOf, lowerMembership } from './membership.js';
import { checkedBoolean, nativeCall } from './natives.js';
import {
  closure,
  type Definition,
  type Expr,
  expressionsIn,
  form,
  isAtomic,
  lambda,
  literal,
  op,
  type Slot,
  slotOf,
} from './tree.js';

/** What the lowering knows of its spec. */
export interface LoweringContext {
  readonly analysis: Analysis;
  readonly semantics: Semantics;
  /** The definitions that the deployment replaces. They are constants, like the declared ones. */
  readonly overridden: ReadonlySet<Operator>;
  /** The meaning of a variable that an operator of the module reads. It may throw a `TlaError`. */
  variable(name: string, span: Span): Expr;
}

const infiniteSets: ReadonlySet<string> = new Set(['Nat', 'Int', 'STRING', 'Seq', 'Any']);

/** `f[key]`. */
export const indexed = (f: Expr, key: Expr): Expr =>
  op(key.kind === 'literal' && isFieldName(key.value) ? 'field' : 'apply', f, key);

/** The sequence of `items`. */
export const tuple = (items: readonly Expr[]): Expr =>
  items.length > smallSizeMax ? op('sequenceOf', form('list', ...items)) : form('list', ...items);

const delayed = (value: Expr): Expr => {
  if (value.kind === 'invoke' && value.slot.arity === 0) return slotOf(value.slot);
  return isAtomic(value) ? lambda([], value) : op('lazy', lambda([], value));
};

const mentions = (expr: Expr, slot: Slot): boolean =>
  expressionsIn(expr).some((part) => 'slot' in part && part.slot === slot);

export class ExpressionLowering implements Lowerer {
  /** The constants that the lowered code reads, by name. */
  readonly constants = new Map<string, Span>();
  /** The expressions whose results may depend on the semantics, as sentences with their places. */
  readonly changedResults = new Set<string>();
  readonly #context: LoweringContext;
  readonly #definitions = new Map<Operator, Definition>();

  constructor(context: LoweringContext) {
    this.#context = context;
  }

  /** The operators that the lowered code calls. */
  get definitions(): readonly Definition[] {
    return [...this.#definitions.values()];
  }

  test(term: Term, names: Environment): Expr {
    return checkedBoolean(this.value(term, names));
  }

  unfolded(term: Term): Term | undefined {
    if (term.kind !== 'call') return undefined;
    const { operator, args } = term;
    if (operator.body === undefined || this.#context.analysis.isRecursive(operator)) return undefined;
    if (this.#isConstant(operator) && !this.#isInfinite(operator.body)) return undefined;
    return substituted(operator.body, operator.parameters, args);
  }

  /** Throws a `TlaError` for what a node cannot evaluate. */
  value(term: Term, names: Environment): Expr {
    const values = (terms = term.args): Expr[] => terms.map((arg) => this.value(arg, names));
    const tests = (): Expr[] => term.args.map((arg) => this.test(arg, names));
    const changed = changedResultOf(term);
    if (changed !== undefined) this.changedResults.add(`${placeOf(term.span)}: ${changed}`);
    switch (term.kind) {
      case 'value': {
        const value = fromValue(term.value);
        return isModelValue(value) ? op('modelValue', literal(value.$model)) : literal(value as string);
      }
      case 'local':
        return this.#use(names.get(term.local) as Meaning, term, names);
      case 'call':
        return this.#call(term, names);
      case 'let':
        return this.#let(term, names);
      case 'binder':
        return lowerBinder(this, term, names);
      case 'and':
      case 'or':
      case 'not':
        return form(term.kind, ...tests());
      case 'implies':
        return form('or', ...tests().map((test, i) => (i === 0 ? form('not', test) : test)));
      case 'if':
      case 'case':
        return this.#arms(term.args, names);
      case 'set':
        return op('setOf', form('list', ...values()));
      case 'tuple':
        return tuple(values());
      case 'record':
        return this.#record(term, names);
      case 'recordSet':
        return { kind: 'library', name: 'recordSet', args: [this.#record(term, names)] };
      case 'product':
        return { kind: 'library', name: 'product', args: [tuple(values())] };
      case 'functionSet':
        return { kind: 'library', name: 'functionSet', args: values() };
      case 'index':
        return this.#index(argOf(term, 0), this.value(argOf(term, 1), names), names);
      case 'unsupported':
        throw new TlaError(term.span, term.sentence);
      default:
        throw new TlaError(term.span, 'a node cannot evaluate primes, ENABLED or temporal operators; remove it');
    }
  }

  #isConstant(operator: Operator): boolean {
    const isDeclared = operator.declares === 'constant' && operator.body === undefined;
    return operator.parameters.length === 0 && (isDeclared || this.#context.overridden.has(operator));
  }

  #isInfinite(term: Term): boolean {
    if (term.kind === 'call' && term.operator.native !== undefined && infiniteSets.has(term.operator.name)) return true;
    const body = term.kind === 'call' && !this.#context.analysis.isRecursive(term.operator) && term.operator.body;
    return [...term.args, ...(body ? [body] : [])].some((part) => this.#isInfinite(part));
  }

  #arms(arms: readonly Term[], names: Environment): Expr {
    const [guard, value, ...rest] = arms;
    if (guard === undefined) return op('fail', literal('no condition of this CASE is true, and it has no OTHER'));
    if (value === undefined) return this.value(guard, names);
    return form('if', this.test(guard, names), this.value(value, names), this.#arms(rest, names));
  }

  #record(term: Term, names: Environment): Expr {
    const entries = fieldsOf(term)
      .map((name, i) => [name, this.value(argOf(term, i + 1), names)] as const)
      .sort(([a], [b]) => (a < b ? -1 : 1));
    const fields = entries.map(([name]) => name);
    if (fields.length <= smallSizeMax && fields.every(isFieldName))
      return { kind: 'record', fields, args: entries.map(([, value]) => value) };
    return op('functionOf', form('list', ...entries.map(([name, value]) => form('list', literal(name), value))));
  }

  #index(target: Term, key: Expr, names: Environment): Expr {
    const meaning = target.kind === 'local' ? names.get(target.local) : undefined;
    if (meaning?.kind === 'recursion') return { kind: 'invoke', slot: meaning.slot, args: [key] };
    const body = target.args.length === 0 ? this.unfolded(target) : undefined;
    if (body?.kind === 'binder' && body.form === 'recursiveFunction') return recursiveFunction(this, body, names, key);
    const { level, free } = this.#context.analysis.of(target);
    // As in the model checker, the function's other values need not be defined. A constant table is built only once.
    const written = level === levels.constant && free.size === 0 ? undefined : (this.unfolded(target) ?? target);
    if (written?.kind === 'binder' && written.form === 'function') return functionAt(this, written, names, key);
    return indexed(this.value(target, names), key);
  }

  #use(meaning: Meaning, { args, span }: Term, names: Environment): Expr {
    if (meaning.kind === 'refused') throw new TlaError(span, meaning.sentence);
    if (meaning.kind === 'value') return meaning.value;
    if (meaning.kind === 'recursion') return meaning.table();
    const { slot, lazyParameters = [] } = meaning;
    if (args.length === 0 && slot.arity !== 0) return slotOf(slot);
    return { kind: 'invoke', slot, args: this.#arguments(args, lazyParameters, names) };
  }

  #arguments(args: readonly Term[], areLazy: readonly boolean[], names: Environment): Expr[] {
    return args.map((arg, i) => (areLazy[i] === true ? delayed(this.value(arg, names)) : this.value(arg, names)));
  }

  #lazyParametersOf(operator: Operator): boolean[] {
    const { needed } = this.#context.analysis.ofBody(operator);
    return operator.parameters.map((local) => local.arity === 0 && !needed.has(local));
  }

  /** The slots of an operator's parameters, and the names in its body. */
  #parametersOf(operator: Operator, outer: Environment): readonly [Slot[], Environment] {
    const areLazy = this.#lazyParametersOf(operator);
    const slots = operator.parameters.map(
      ({ name, arity }, i): Slot => (arity > 0 || areLazy[i] ? { name, arity } : { name }),
    );
    const meaningOf = (slot: Slot): Meaning =>
      slot.arity === undefined ? { kind: 'value', value: slotOf(slot) } : { kind: 'function', slot };
    return [
      slots,
      extended(
        outer,
        operator.parameters.map((local, i) => [local, meaningOf(slots[i] as Slot)]),
      ),
    ];
  }

  #native({ operator, args, span }: TermOf<'call'>, names: Environment): Expr {
    if (operator.native?.dependsOn === 'random' && this.#context.semantics > 1)
      throw new TlaError(
        span,
        `a node cannot evaluate ${operator.name}, because the judge could not repeat it; choose with "with (x \\in S)"`,
      );
    const [left, right] = args as [Term, Term];
    const isIn = (element: Expr): Expr => lowerMembership(this, element, right, names);
    if (operator.name === '\\in') return isIn(this.value(left, names));
    if (operator.name === '\\notin') return form('not', isIn(this.value(left, names)));
    if (operator.name === '\\subseteq') return op('forAll', this.value(left, names), closure('member', isIn));
    return nativeCall(operator.name, this.#arguments(args, [], names));
  }

  #call(term: TermOf<'call'>, names: Environment): Expr {
    const { operator, args, span } = term;
    const meaning = names.get(operator);
    if (meaning !== undefined) return this.#use(meaning, term, names);
    if (this.#isConstant(operator)) {
      if (!this.constants.has(operator.name)) this.constants.set(operator.name, span);
      return { kind: 'constant', name: operator.name };
    }
    if (operator.native !== undefined) return this.#native(term, names);
    if (operator.body === undefined) {
      if (variableDeclaredBy(operator) !== undefined) return this.#context.variable(operator.name, span);
      throw new TlaError(span, `the constant ${operator.name} has no value; name an operator in deployment.constants`);
    }
    // Inlining keeps patterns such as `x \in BagToSet(b)` and `Cardinality(Keys(f))` cheap.
    const isWrapper = operator.span.source.isBuiltIn && operator.body.args.every((arg) => arg.kind === 'local');
    const inlined = isWrapper && operator.body.args.length <= 1 ? this.unfolded(term) : undefined;
    if (inlined !== undefined) return this.value(inlined, names);
    const definition = this.#definitionOf(operator);
    return { kind: 'definition', definition, args: this.#arguments(args, this.#lazyParametersOf(operator), names) };
  }

  #definitionOf(operator: Operator): Definition {
    const known = this.#definitions.get(operator);
    if (known !== undefined) return known;
    const [parameters, names] = this.#parametersOf(operator, new Map());
    const isConstant = parameters.length === 0 && this.#context.analysis.ofBody(operator).level === levels.constant;
    const definition = { name: operator.name, span: operator.span, parameters, isConstant, body: literal(false) };
    this.#definitions.set(operator, definition);
    definition.body = this.value(operator.body as Term, names);
    return definition;
  }

  #let({ operators, args }: TermOf<'let'>, outer: Environment): Expr {
    const { analysis } = this.#context;
    const inner = args[0] as Term;
    const hasRecursion = operators.some((operator) => analysis.isRecursive(operator));
    const bindings = operators.map((operator): readonly [Operator, Meaning, Slot] => {
      const { name, parameters } = operator;
      const isEager = parameters.length === 0 && !hasRecursion && analysis.of(inner).needed.has(operator);
      const slot = isEager ? { name } : { name, arity: parameters.length };
      const lazyParameters = this.#lazyParametersOf(operator);
      return [
        operator,
        isEager ? { kind: 'value', value: slotOf(slot) } : { kind: 'function', slot, lazyParameters },
        slot,
      ];
    });
    const names = extended(
      outer,
      bindings.map(([operator, meaning]) => [operator, meaning]),
    );
    const body = this.value(inner, names);
    // A definition that is only tested for membership may be an infinite set, so unused ones must not be evaluated.
    const values = new Map<Slot, Expr>();
    const addUsedBy = (expr: Expr): void => {
      for (const [operator, , slot] of bindings) {
        if (values.has(slot) || !mentions(expr, slot)) continue;
        const [slots, own] = this.#parametersOf(operator, names);
        const value = this.value(operator.body as Term, own);
        values.set(
          slot,
          slot.arity === undefined ? value : slot.arity > 0 ? lambda(slots, value) : op('lazy', lambda([], value)),
        );
        addUsedBy(value);
      }
    };
    addUsedBy(body);
    const slots = bindings.map(([, , slot]) => slot).filter((slot) => values.has(slot));
    return slots.length === 0
      ? body
      : { kind: 'let', slots, args: slots.map((slot) => values.get(slot) as Expr), body };
  }
}
