/** Collects patterns from what the module says: its guards, its assignments, its properties and its definitions. */
import {
  allOf,
  applies,
  boundTo,
  builtin,
  conjunctsOf,
  fieldOfKey,
  freeIn,
  indexed,
  isAction,
  negated,
  partOf,
  partsOf,
  readBy,
  rewritten,
} from './formula.js';
import type { Patterns } from './patterns.js';
import { keyOf } from './print.js';
import type { Bound, Formula, Type } from './tree.js';
import { elementOf, isBoolean, membersOf, overlaps } from './types.js';
import type { Typing } from './typing.js';

const isQuantifier = (formula: Formula): boolean => applies(formula, '\\A', '\\E');

/** The variable of which a formula such as `tally[n][s]` reads a part. */
const rootOf = (formula: Formula): Formula => (applies(formula, '[]') ? rootOf(partOf(formula, 0)) : formula);

const hasRecords = (type: Type): boolean => membersOf(elementOf(type)).some(({ kind }) => kind === 'structure');

const unprimed = (formula: Formula): Formula =>
  rewritten(formula, (part) => (applies(part, "'") ? partOf(part, 0) : undefined));

/** A guard that counts the new vote, as in `IsQuorum(votes \cup {m})`, holds of the variable after the step. */
const afterAdding = (formula: Formula): Formula =>
  rewritten(formula, (part) =>
    applies(part, '\\cup') && applies(partOf(part, 1), '{}') && rootOf(partOf(part, 0)).kind === 'variable'
      ? partOf(part, 0)
      : undefined,
  );

const sizeOf = (formula: Formula): number =>
  formula.expand !== undefined && readBy(formula).length > 0
    ? sizeOf(formula.expand(formula.args))
    : formula.args.reduce((sum, arg) => sum + sizeOf(arg), 1);

export class GuardReader {
  readonly #typing: Typing;
  readonly #patterns: Patterns;

  constructor(typing: Typing, patterns: Patterns) {
    this.#typing = typing;
    this.#patterns = patterns;
  }

  /** Adds the patterns in an action or a predicate. A whole property is no pattern, but its parts are. */
  read(formula: Formula, isWhole = true): void {
    const isPredicate = !isAction(formula);
    if (formula.expand !== undefined) {
      if (isPredicate && !isWhole) this.#add(formula, 0.7);
      this.read(formula.expand(formula.args), isWhole || isPredicate);
    } else if (isQuantifier(formula)) {
      (formula.bound as Bound).type = elementOf(this.#typing.typeOf(partOf(formula, 0)));
      if (isPredicate && !isWhole) this.#add(formula, 1.2);
      // A domain such as `Nodes \ Faulty` is a guard too.
      if ((formula.bound as Bound).type.kind === 'scalar' && !applies(partOf(formula, 0), 'Nat', 'Int', '{}'))
        this.#add(builtin('\\in', boundTo(formula.bound as Bound), partOf(formula, 0)), 0.7);
      this.read(partOf(formula, 1), isPredicate && isQuantifier(partOf(formula, 1)));
    } else if (applies(formula, '/\\', '\\/', '~', '=>', '<=>', 'IF')) {
      for (const part of formula.args) this.read(part, false);
      const guards = conjunctsOf(formula).filter((part) => !isAction(part) && readBy(part).length > 0);
      if (guards.length === 2 || guards.length === 3) this.#add(allOf(guards), undefined);
    } else if (isPredicate) {
      const isNegative = applies(formula, '#', '\\notin', '>', '>=');
      this.#add(isNegative ? negated(formula) : formula, 0.2);
    } else if (applies(formula, '=') && applies(partOf(formula, 0), "'"))
      this.#readUpdate(partOf(partOf(formula, 0), 0), unprimed(partOf(formula, 1)));
    else if (
      applies(formula, '=', '#', '<', '<=', '>', '>=', '\\in', '\\subseteq') &&
      !applies(partOf(formula, 0), "'")
    )
      if (!isAction(unprimed(formula))) this.read(unprimed(formula), false);
  }

  /** Adds a definition of the module that no action uses, with the types that its body suggests for its parameters. */
  readDefinition(apply: (args: readonly Formula[]) => Formula, arity: number): void {
    const holes = Array.from({ length: arity }, (): Bound => ({ type: { kind: 'unknown' } }));
    const formula = apply(holes.map(boundTo));
    if (isAction(formula) || readBy(formula).length === 0) return;
    const type = this.#typing.typeOf(formula);
    for (const hole of holes) hole.type = (hole.type.kind === 'unknown' && hole.type.guess) || hole.type;
    if (isBoolean(type)) this.#add(formula, 0.5);
    else this.#patterns.addTerm({ formula, type, holes, needs: [] });
  }

  /** What an assignment makes true is often what a lemma must remember. */
  #readUpdate(place: Formula, value: Formula): void {
    if (value.expand !== undefined && readBy(value).includes(rootOf(place).name))
      this.#readUpdate(place, value.expand(value.args));
    else if (applies(value, '+', '-') && keyOf(partOf(value, 0), freeIn(place)) === keyOf(place, freeIn(place)))
      this.#addCounter(rootOf(place).name, keyOf(partOf(value, 1)));
    else if (applies(value, 'IF')) {
      this.read(partOf(value, 0), false);
      for (const branch of value.args.slice(1)) this.#readUpdate(place, branch);
    } else if (applies(value, 'EXCEPT')) {
      this.#readUpdate(place, partOf(value, 0));
      this.#readUpdate(value.args.slice(1, -1).reduce(indexed, place), partOf(value, -1));
    } else if (applies(value, '\\cup')) {
      for (const added of value.args.filter((arg) => applies(arg, '{}')).flatMap(({ args }) => args))
        if (!isAction(added)) this.#add(builtin('\\in', added, place), 0.6);
    } else if (applies(value, '[x |-> e]')) {
      this.#typing.typeOf(value);
      this.#readUpdate(indexed(place, boundTo(value.bound as Bound)), partOf(value, 1));
    } else if (isBoolean(this.#typing.typeOf(value))) this.read(value, false);
    else if (!isAction(value) && value.bound === undefined && !readBy(value).includes(rootOf(place).name))
      this.#add(builtin('=', place, value), 0.3);
  }

  #addCounter(variable: string, amount: string): void {
    const { counters } = this.#patterns;
    counters.set(amount, [...(counters.get(amount) ?? []), variable]);
  }

  /** A guard on a node's copy of a channel is also tried on the channel itself. */
  #add(guard: Formula, weight: number | undefined): void {
    const typing = this.#typing;
    const formula = afterAdding(guard);
    this.#addWithHoles(formula, weight);
    if (!partsOf(formula).some((part) => part.kind === 'defined' || (part.kind === 'builtin' && part.bound))) return;
    for (const [name, channel] of typing.variables) {
      if (!hasRecords(channel)) continue;
      const isCopy = (part: Formula): boolean =>
        applies(part, '[]') && rootOf(part).kind === 'variable' && overlaps(typing.typeOf(part), channel);
      // A definition may read the copy in its body, and not take it as an argument.
      const source = partsOf(formula).some(isCopy) ? formula : (formula.expand?.(formula.args) ?? formula);
      typing.typeOf(source);
      if (partsOf(source).some(isCopy))
        this.#addWithHoles(
          rewritten(source, (part) => (isCopy(part) ? { kind: 'variable', name, args: [] } : undefined)),
          weight,
        );
    }
  }

  /** Each field of a parameter is a hole of its own, so `m.voter = n` and `voted[n]` also give `voted[m.voter]`. */
  #addWithHoles(formula: Formula, weight: number | undefined): void {
    if (formula.kind === 'literal' || partsOf(formula).some(({ kind }) => kind === 'opaque')) return;
    const free = freeIn(formula);
    const holes = new Map<string, Formula>();
    const withHoles = rewritten(formula, (part) => {
      if (!applies(part, '[]') || fieldOfKey(partOf(part, 1)) === undefined) return undefined;
      const { kind, bound } = partOf(part, 0);
      if (kind !== 'bound' || !free.includes(bound as Bound)) return undefined;
      const key = keyOf(part, free);
      if (!holes.has(key)) holes.set(key, boundTo({ type: this.#typing.typeOf(part) }));
      return holes.get(key);
    });
    // A long guard tends to be true for the rest of a behavior, but the prover cannot do much with it.
    const size = sizeOf(formula);
    if (size < 80)
      this.#patterns.add(withHoles, weight === undefined ? undefined : weight + Math.max(0, size - 25) / 10);
  }
}
