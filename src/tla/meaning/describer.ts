/**
 * Describes formulas without the names of their definitions and bound variables. Two formulas with the same description
 * have the same meaning. The converse does not hold, and is not needed.
 */
import { coreOperators } from '../library/core.js';
import { standardModules } from '../library/modules.js';
import type { Native } from '../library/native.js';
import { dependencyOf } from '../modules/dependencies.js';
import { type Analysis, levels } from '../modules/facts.js';
import { argOf, type Operator, type Term, type TermOf, variableDeclaredBy } from '../modules/terms.js';
import { reservedLabels } from '../pluscal/checks/labels.js';
import { show } from '../values/show.js';
import { itemsOf, type SetValue } from '../values/value.js';
import { type Description, type Descriptions, Indescribable } from './descriptions.js';
import { describePath, type Path, type PathContext, pathsOf } from './paths.js';
import {
  binding,
  componentsOf,
  type Frame,
  noLocals,
  openedOnce,
  operandOf,
  operandsOf,
  outermost,
  type Scope,
  type Scoped,
  variableIn,
} from './scoped.js';

type ScopedOf<K extends Term['kind']> = Scoped & { readonly term: TermOf<K> };

const assert = standardModules.get('TLC')?.natives?.Assert;

export class Describer implements PathContext {
  readonly table: Descriptions;
  readonly analysis: Analysis;
  /** The built-in operators that the described formulas use, and whether they use CHOOSE. */
  readonly uses = new Set<Native | 'choose'>();
  readonly #variables: readonly string[];
  readonly #definitions = new Map<Operator, Description>();

  constructor(table: Descriptions, analysis: Analysis, variables: readonly string[]) {
    this.table = table;
    this.analysis = analysis;
    this.#variables = variables;
  }

  /** Throws `Indescribable`. */
  value(scoped: Scoped, frame: Frame): Description {
    const { term } = scoped;
    const instance = frame.isPrimed ? frame.instance : undefined;
    const variable = variableIn(term, instance);
    if (variable !== undefined && !frame.isPrimed) return this.table.of(`variable ${variable}`);
    if (variable !== undefined) return frame.next.get(variable) ?? this.table.of(`variable ${variable}'`);
    if (term.kind === 'call' && this.#isFunction(term, scoped.scope, frame))
      return this.table.of('call', [this.#definition(term.operator), ...this.#operands(scoped, frame)]);
    const inner = openedOnce(this.analysis, scoped, instance);
    if (inner === undefined) return this.#form(scoped, frame);
    const isAction = term.kind === 'call' && !term.operator.isNested && this.analysis.of(term).level === levels.action;
    return isAction ? this.action(pathsOf(this, inner, frame)) : this.value(inner, frame);
  }

  action(paths: readonly Path[]): Description {
    return this.table.ofSet(
      'action',
      paths.map((path) => describePath(this.table, path)),
    );
  }

  /** Whether the path is PlusCal's `Terminating`: every process is done, and nothing changes. */
  isTerminating({ steps, computed, frame: { next } }: Path): boolean {
    const { table } = this;
    if (steps.length !== 1 || computed.length > 0) return false;
    if (!this.#variables.every((name) => next.get(name) === table.of(`variable ${name}`))) return false;
    const guard = table.tree(steps[0] as Description);
    const { label, parts } = guard.label.startsWith('forall ') ? table.tree(guard.parts.at(-1) as Description) : guard;
    return (
      label === table.labelOf(coreOperators['='] as Native) && parts[1] === table.of(`value "${reservedLabels.done}"`)
    );
  }

  #operands(scoped: Scoped, frame: Frame): Description[] {
    return operandsOf(scoped).map((operand) => this.value(operand, frame));
  }

  /** Whether the call's value follows from the current state and the values of its arguments. */
  #isFunction({ operator }: TermOf<'call'>, scope: Scope, frame: Frame): boolean {
    if (operator.body === undefined || operator.native !== undefined || operator.isNested) return false;
    if (frame.isPrimed || scope.recursions.size > 0 || variableDeclaredBy(operator) !== undefined) return false;
    const { level, primed } = this.analysis.ofBody(operator);
    return level <= levels.state && primed.size === 0 && operator.parameters.every(({ arity }) => arity === 0);
  }

  /** Each function is described once, because inlining can take exponential time. */
  #definition(operator: Operator): Description {
    return this.#definitions.getOrInsertComputed(operator, () => this.#body(operator, noLocals, outermost));
  }

  /** The operator as a function of values. In its body, a recursive call names this binder. */
  #body(operator: Operator, outer: Scope, frame: Frame): Description {
    const { table } = this;
    const { depth } = frame;
    if (this.analysis.ofBody(operator).primed.size > 0) throw new Indescribable();
    const parameters = operator.parameters.map((_, i) => table.of(`bound ${depth}.${i}`));
    const { locals, recursions } = binding(outer, operator.parameters, parameters);
    const self = { self: table.of(`recursion ${depth}`), frame };
    const isRecursive = this.analysis.isRecursive(operator);
    const scope = { locals, recursions: isRecursive ? new Map(recursions).set(operator, self) : recursions };
    return table.of(`operator ${depth}`, [
      this.value({ term: operator.body as Term, scope }, { ...frame, depth: depth + 1 }),
    ]);
  }

  #call(scoped: ScopedOf<'call'>, frame: Frame): Description {
    const { operator } = scoped.term;
    if (operator.native !== undefined) return this.#native(scoped, operator.native, frame);
    const operands = this.#operands(scoped, frame);
    if (operator.body === undefined) return this.table.of(`constant ${operator.name}`, operands);
    const open = scoped.scope.recursions.get(operator);
    if (open === undefined) return this.table.of('call', [this.#body(operator, scoped.scope, frame), ...operands]);
    if (open.frame.next !== frame.next || open.frame.isPrimed !== frame.isPrimed) throw new Indescribable();
    return this.table.of('call', [open.self, ...operands]);
  }

  #native(scoped: ScopedOf<'call'>, native: Native, frame: Frame): Description {
    const { table } = this;
    const dependency = dependencyOf(scoped.term);
    // These results depend on how often a text evaluates them, or on the state that a prime selects.
    if (dependency === 'random' || dependency === 'search' || (dependency === 'level' && frame.isPrimed))
      throw new Indescribable();
    this.uses.add(native);
    // Each translator words the message of an assertion in its own way.
    if (native === assert && argOf(scoped.term, 1).kind === 'value')
      return table.of(table.labelOf(native), [this.value(operandOf(scoped, 0), frame)]);
    const operands = this.#operands(scoped, frame);
    const only = native === coreOperators['\\notin'] ? table.onlyElementOf(operands[1] as Description) : undefined;
    if (only === undefined) return table.of(table.labelOf(native), operands);
    return table.of(table.labelOf(coreOperators['#'] as Native), [operands[0] as Description, only]);
  }

  #binder(scoped: ScopedOf<'binder'>, frame: Frame): Description {
    const { table } = this;
    const { term } = scoped;
    const { depth } = frame;
    const domains = operandsOf(scoped)
      .slice(0, -1)
      .map((domain) => this.value(domain, frame));
    const locals = term.patterns.flatMap((pattern) => pattern.locals);
    const body = (meanings: readonly Description[], inner: Frame): Description =>
      this.value({ term: argOf(term, -1), scope: binding(scoped.scope, locals, meanings) }, inner);
    if (term.form === 'except')
      return table.of('except', [...domains, body([domains.reduce((f, key) => table.of('index', [f, key]))], frame)]);
    // A bound variable stands for a value, but the parameter of a LAMBDA may stand for a variable that it primes.
    if (term.form === 'lambda' && locals.some((local) => this.analysis.of(argOf(term, -1)).primed.has(local)))
      throw new Indescribable();
    if (term.form === 'choose') this.uses.add('choose');
    const shape = term.patterns.map((pattern) =>
      pattern.isTuple ? `<<${pattern.locals.length}>>` : pattern.locals.length,
    );
    const bound = locals.map((_, i) => table.of(`bound ${depth}.${i}`));
    return table.of(`${term.form} ${depth} ${shape.join()}`, [...domains, body(bound, { ...frame, depth: depth + 1 })]);
  }

  /** The components of `v` in `UNCHANGED v` or `[A]_v`, each before and after the step. Their order means nothing. */
  #subscript(subscript: Scoped, frame: Frame): Description {
    const pairs = componentsOf(this.analysis, subscript, frame.instance).map((component) =>
      this.table.of('unchanged', [this.value(component, { ...frame, isPrimed: true }), this.value(component, frame)]),
    );
    return this.table.ofSet('subscript', pairs);
  }

  /** The order of a record's fields in a term depends on the order of the strings. */
  #fields(scoped: Scoped, frame: Frame): Description {
    const names = itemsOf((argOf(scoped.term, 0) as TermOf<'value'>).value as SetValue);
    const fields = names.map((name, i) =>
      this.table.of(`field ${show(name)}`, [this.value(operandOf(scoped, i + 1), frame)]),
    );
    return this.table.ofSet(scoped.term.kind, fields);
  }

  #local(scoped: ScopedOf<'local'>, frame: Frame): Description {
    const meaning = scoped.scope.locals.get(scoped.term.local) as Description | Scoped;
    const applied = typeof meaning === 'number' ? meaning : this.value(meaning, frame);
    if (scoped.term.args.length === 0) return applied;
    // An operator that is described by itself takes values, but this one might prime its arguments.
    if (typeof meaning !== 'number') throw new Indescribable();
    return this.table.of('apply', [applied, ...this.#operands(scoped, frame)]);
  }

  #form(scoped: Scoped, frame: Frame): Description {
    const { table } = this;
    const { term, scope } = scoped;
    switch (term.kind) {
      case 'value':
        return table.of(`value ${show(term.value)}`);
      case 'local':
        return this.#local({ term, scope }, frame);
      case 'call':
        return this.#call({ term, scope }, frame);
      case 'binder':
        return this.#binder({ term, scope }, frame);
      case 'record':
      case 'recordSet':
        return this.#fields(scoped, frame);
      case 'prime':
        return this.value(operandOf(scoped, 0), { ...frame, isPrimed: true });
      case 'unchanged':
        return this.#subscript(operandOf(scoped, 0), frame);
      case 'square':
      case 'angle': {
        // Whether `A` allows a stuttering step changes neither `[A]_v` nor `<<A>>_v`.
        const paths = pathsOf(this, operandOf(scoped, 0), frame).filter((path) => !this.isTerminating(path));
        return table.of(term.kind, [this.action(paths), this.#subscript(operandOf(scoped, 1), frame)]);
      }
      case 'enabled': {
        if (frame.isPrimed) throw new Indescribable();
        const inner = { ...frame, next: new Map<string, Description>(), instance: term.instance };
        return table.of('enabled', [this.action(pathsOf(this, operandOf(scoped, 0), inner))]);
      }
      case 'and':
      case 'or': {
        const flat = this.#operands(scoped, frame).flatMap((operand) =>
          table.tree(operand).label === term.kind ? table.tree(operand).parts : [operand],
        );
        return flat.length === 1 ? (flat[0] as Description) : table.of(term.kind, flat);
      }
      case 'unsupported':
        if (term.unbounded === undefined) throw new Indescribable();
        return this.#binder({ term: term.unbounded, scope }, frame);
      case 'compose':
        throw new Indescribable();
      default:
        return table.of(term.kind, this.#operands(scoped, frame));
    }
  }
}
