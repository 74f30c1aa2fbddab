/** Lowers the instructions of labels and mapping macros. */
import { resolveExpression } from '../../modules/expressions.js';
import type { Scope } from '../../modules/scope.js';
import type { Term } from '../../modules/terms.js';
import type { Instruction, InstructionOf, Mapping, Store } from '../../pluscal/program/program.js';
import { type Span, TlaError } from '../../syntax/source.js';
import type { Expression } from '../../syntax/tree.js';
import type { Use } from '../shared/resource.js';
import { type Environment, extended, type Meaning } from './environment.js';
import { type ExpressionLowering, indexed } from './expressions.js';
import { lowerMembership } from './membership.js';
import { type Block, type Expr, literal, type Place, type Slot, type Statement, slotOf, stateAt } from './tree.js';

/** What a variable or parameter stands for. */
export type Target =
  /** A part of the state. With a `mapping`, the macro's code is inlined at each access. */
  | { readonly kind: 'place'; readonly place: Place; readonly path: readonly Expr[]; readonly mapping?: Mapping }
  | { readonly kind: 'resource'; readonly use: Use }
  /** A name that only has a value. Assignments to it are left out. */
  | { readonly kind: 'value'; readonly value: () => Expr }
  | { readonly kind: 'refused'; readonly sentence: string };

const meaningOf = (name: string, target: Target): Meaning => {
  if (target.kind === 'place') return { kind: 'value', value: target.path.reduce(indexed, stateAt(target.place)) };
  if (target.kind === 'refused') return target;
  if (target.kind === 'resource')
    return { kind: 'refused', sentence: `${name} has a resource, so it must be read with all of its indices` };
  return {
    kind: 'value',
    get value() {
      return target.value();
    },
  };
};

/** The names that are visible at one place of an algorithm. */
export class Names {
  readonly lowering: ExpressionLowering;
  readonly #scope: Scope;
  readonly #meanings: Environment;
  readonly #targets: ReadonlyMap<string, Target>;

  constructor(
    lowering: ExpressionLowering,
    scope: Scope,
    meanings: Environment = new Map(),
    targets: ReadonlyMap<string, Target> = new Map(),
  ) {
    this.lowering = lowering;
    this.#scope = scope;
    this.#meanings = meanings;
    this.#targets = targets;
  }

  with(targets: readonly (readonly [string, Target])[]): Names {
    const added = targets.map(([name, target]) => [{ name, arity: 0 }, meaningOf(name, target)] as const);
    const scope = this.#scope.with(added.map(([local]) => local));
    return new Names(this.lowering, scope, extended(this.#meanings, added), new Map([...this.#targets, ...targets]));
  }

  withValue(name: string, value: Expr): Names {
    return this.with([[name, { kind: 'value', value: () => value }]]);
  }

  targetOf(name: string, span: Span): Exclude<Target, { kind: 'refused' }> {
    const target = this.#targets.get(name) as Target;
    if (target.kind === 'refused') throw new TlaError(span, target.sentence);
    return target;
  }

  value(expression: Expression): Expr {
    return this.lowering.value(this.#resolved(expression), this.#meanings);
  }

  test(expression: Expression): Expr {
    return this.lowering.test(this.#resolved(expression), this.#meanings);
  }

  contains(set: Expression, element: Expr): Expr {
    return lowerMembership(this.lowering, element, this.#resolved(set), this.#meanings);
  }

  #resolved(expression: Expression): Term {
    return resolveExpression(expression, this.#scope);
  }
}

/** What differs between labels, inlined macros and the macros that the judge runs. */
export interface BlockRules {
  /** The names that an inlined macro sees. */
  readonly macroNames: Names;
  /** Whether a `with` also gets its membership test. */
  readonly testsMembership?: boolean;
  yielded(value: Expr, span: Span): Statement;
  control(instruction: InstructionOf<'call' | 'return'>, names: Names): Block;
}

const textOf = ({ span: { source, start, end } }: Expression): string =>
  source.text.slice(start, end).replace(/\s+/g, ' ');

/** Evaluates `value` now, because the statements that follow may change what it reads. */
export const bound = (name: string, value: Expr, span: Span, out: Statement[]): Expr => {
  if (value.kind === 'literal' || value.kind === 'self' || value.kind === 'slot') return value;
  const slot = { name };
  out.push({ kind: 'bind', slot, value, span });
  return slotOf(slot);
};

/** Runs the read macro into the slot `into`, or the write macro for the value `into`. */
const inlineMacro = (
  { place, mapping }: Target & { readonly kind: 'place' },
  indices: readonly Expr[],
  into: Slot | Expr,
  rules: BlockRules,
  span: Span,
): Block => {
  const out: Statement[] = [];
  const path = indices.map((index) => bound('index', index, span, out));
  const names = rules.macroNames.with([['$variable', { kind: 'place', place, path }]]);
  const { read, write } = mapping as Mapping;
  if ('kind' in into) {
    const inner = names.withValue('$value', bound('value', into, span, out));
    const yielded: BlockRules['yielded'] = (value, at) => ({ kind: 'store', place, path, value, span: at });
    return [...out, ...lowerBlock(write, inner, { ...rules, yielded })];
  }
  const yielded: BlockRules['yielded'] = (value, at) => ({ kind: 'set', slot: into, value, span: at });
  return [
    ...out,
    { kind: 'bind', slot: into, value: undefined, span },
    ...lowerBlock(read, names, { ...rules, yielded }),
  ];
};

const lowerStores = (stores: readonly Store[], names: Names, rules: BlockRules): Block => {
  const out: Statement[] = [];
  const evaluated = stores.map((store) => {
    const now = (expression: Expression): Expr =>
      stores.length === 1 ? names.value(expression) : bound('next', names.value(expression), store.span, out);
    const target = names.targetOf(store.name, store.span);
    return target.kind === 'value'
      ? undefined
      : { target, path: store.path.map(now), value: now(store.value), span: store.span };
  });
  for (const { target, path, value, span } of evaluated.filter((store) => store !== undefined)) {
    if (target.kind === 'resource') out.push({ kind: 'write', use: target.use, path, value, span });
    else if (target.mapping !== undefined) out.push(...inlineMacro(target, path, value, rules, span));
    else out.push({ kind: 'store', place: target.place, path: [...target.path, ...path], value, span });
  }
  return out;
};

const lowerWith = (instruction: InstructionOf<'with'>, names: Names, rules: BlockRules): Block => {
  const { name, isChoice, body, span } = instruction;
  const slot = { name };
  const value = names.value(instruction.value);
  const contains = isChoice && rules.testsMembership ? names.contains(instruction.value, slotOf(slot)) : undefined;
  const first: Statement = isChoice
    ? { kind: 'pick', slot, value, contains, span }
    : { kind: 'bind', slot, value, span };
  return [first, ...lowerBlock(body, names.withValue(name, slotOf(slot)), rules)];
};

const lowerInstruction = (
  instruction: Exclude<Instruction, { kind: 'read' }>,
  names: Names,
  rules: BlockRules,
): Block => {
  const { span } = instruction;
  const inner = (block: readonly Instruction[]): Block => lowerBlock(block, names, rules);
  switch (instruction.kind) {
    case 'assign':
      return lowerStores(instruction.stores, names, rules);
    case 'if': {
      const value = names.test(instruction.condition);
      if (value.kind === 'literal') return inner(value.value === true ? instruction.yes : instruction.no);
      return [{ kind: 'if', value, blocks: [inner(instruction.yes), inner(instruction.no)], span }];
    }
    case 'either':
      return [{ kind: 'either', blocks: instruction.branches.map(inner), span }];
    case 'with':
      return lowerWith(instruction, names, rules);
    case 'await':
      return [{ kind: 'await', value: names.test(instruction.value), span }];
    case 'assert':
      return [{ kind: 'assert', value: names.test(instruction.value), text: textOf(instruction.value), span }];
    case 'print':
      return [];
    case 'yield':
      return [rules.yielded(names.value(instruction.value), span)];
    case 'goto':
      return [{ kind: 'goto', value: literal(instruction.location), span }];
    default:
      return rules.control(instruction, names);
  }
};

/** Throws a `TlaError` for what a node cannot run. */
export const lowerBlock = (instructions: readonly Instruction[], outer: Names, rules: BlockRules): Block => {
  let names = outer;
  return instructions.flatMap((instruction): Block => {
    if (instruction.kind !== 'read') return lowerInstruction(instruction, names, rules);
    const { name, indices, into, span } = instruction;
    const target = names.targetOf(name, span);
    const path = indices.map((index) => names.value(index));
    const slot = { name: `${name}Value` };
    names = names.withValue(into, slotOf(slot));
    return target.kind === 'resource'
      ? [{ kind: 'read', use: target.use, path, slot, span }]
      : inlineMacro(target as Target & { readonly kind: 'place' }, path, slot, rules, span);
  });
};
