/**
 * Spares the evaluator from trying every packet that an action could send. In `\E m \in [log : Seq(V), ...] : Send(m)`,
 * a guard such as `m.log = log[n]` leaves one value for that field.
 */
import { higherOrder } from '../../../library/native.js';
import { operatorNamed } from '../../../model/overrides.js';
import { Analysis, levels } from '../../../modules/facts.js';
import { substituted } from '../../../modules/substitute.js';
import {
  argOf,
  callOf,
  formOf,
  type Local,
  newOperator,
  type Operator,
  type Term,
  type TermOf,
} from '../../../modules/terms.js';
import { elementsOf } from '../../../values/expect.js';
import { sequenceOf } from '../../../values/functions.js';
import { setOf } from '../../../values/sets.js';
import type { Value } from '../../../values/value.js';
import type { Claim } from '../../claim.js';
import { builtinOf } from '../../encoding/closure.js';
import { choicesOf } from '../language/formula.js';
import { unfolded } from './expressions.js';

/** The sequences of at most two elements. */
const shortSequences = higherOrder([0], (set: Value): Value => {
  const items = elementsOf(set);
  return setOf([[], [items], [items, items]].flatMap((lists) => choicesOf(lists).map(sequenceOf)));
});

/** A set of sequences becomes a small part of itself, so that an action can enumerate it. */
const enumerable = (set: Term): Term => {
  const inner = unfolded(set);
  if (builtinOf(inner) !== 'Seq') return set;
  const { parameters } = (inner as TermOf<'call'>).operator;
  return callOf(newOperator('Seq', set.span, { parameters, native: shortSequences }), inner.args, set.span);
};

const conjunctsOf = (term: Term): Term[] => {
  if (term.kind === 'and') return term.args.flatMap(conjunctsOf);
  if (term.kind !== 'call' || term.operator.body === undefined || term.operator.isNested) return [term];
  return conjunctsOf(substituted(term.operator.body, term.operator.parameters, term.args));
};

const disjunctsOf = (term: Term): Term[] => (term.kind === 'or' ? term.args.flatMap(disjunctsOf) : [term]);

/** Whether the term is as simple as `Len(log[n]) + 1`, which has a value whatever the guards before it say. */
const isPlain = (term: Term): boolean => {
  if (term.kind === 'index') return term.args.every(({ args }) => args.length === 0);
  return term.args.length === 0 || (['+', 'Len'].includes(builtinOf(term) ?? '') && term.args.every(isPlain));
};

export class Narrowing {
  readonly #claim: Claim;
  readonly #analysis = new Analysis();
  readonly #done = new Set<Operator>();

  constructor(claim: Claim) {
    this.#claim = claim;
  }

  /** The same action with smaller domains. It changes the definitions that the action uses. */
  narrowed(term: Term): Term {
    if (this.#analysis.of(term).level < levels.action) return term;
    if (term.kind === 'call' && term.operator.body !== undefined && !this.#done.has(term.operator)) {
      this.#done.add(term.operator);
      term.operator.body = this.narrowed(term.operator.body);
    }
    if (term.kind !== 'binder' || term.form !== 'exists')
      return { ...term, args: term.args.map((arg) => this.narrowed(arg)) };
    const [pattern, ...others] = term.patterns;
    const [domain, ...rest] = term.args as [Term, ...Term[]];
    const body = others.length === 0 ? argOf(term, -1) : { ...term, patterns: others, args: rest };
    const packet = pattern?.isTuple === false ? pattern.locals[0] : undefined;
    const over = (set: Term, action: Term): Term => ({
      ...term,
      patterns: term.patterns.slice(0, 1),
      args: [set, this.narrowed(action)],
    });
    if (packet === undefined || unfolded(domain).kind !== 'recordSet') return over(enumerable(domain), body);
    const cases = disjunctsOf(body).map((action) => over(this.#packetsFor(packet, unfolded(domain), action), action));
    return formOf('or', cases, term.span);
  }

  #packetsFor(packet: Local, records: Term, action: Term): Term {
    const { span } = records;
    const fields = elementsOf((argOf(records, 0) as TermOf<'value'>).value);
    const isGiven = (term: Term): boolean => {
      const { level, free } = this.#analysis.of(term);
      return level <= levels.state && !free.has(packet);
    };
    const fieldOf = ({ kind, args: [target, key] }: Term): number =>
      kind === 'index' && target?.kind === 'local' && target.local === packet && key?.kind === 'value'
        ? fields.indexOf(key.value)
        : -1;
    const values = new Map<number, Term>();
    const guards: Term[] = [];
    // A guard about the packet may be what gives a later conjunct a value, so nothing but a plain term moves past it.
    let isInOrder = true;
    for (const conjunct of conjunctsOf(action)) {
      const sides = builtinOf(conjunct) === '=' ? conjunct.args : [];
      const [field = -1] = sides.map(fieldOf).filter((index) => index >= 0);
      const value = field < 0 ? undefined : sides.find(isGiven);
      if (value !== undefined && (isInOrder || isPlain(value))) values.set(field, values.get(field) ?? value);
      else if (isInOrder && isGiven(conjunct)) guards.push(conjunct);
      else isInOrder = false;
    }
    const intersection = operatorNamed(this.#claim.modules, { text: '\\cap', span });
    const sets = records.args.slice(1).map((set, i) => {
      const value = values.get(i);
      return value === undefined ? enumerable(set) : callOf(intersection, [formOf('set', [value], span), set], span);
    });
    const packets = formOf('recordSet', [argOf(records, 0), ...sets], span);
    return guards.length === 0
      ? packets
      : formOf('if', [formOf('and', guards, span), packets, formOf('set', [], span)], span);
  }
}
