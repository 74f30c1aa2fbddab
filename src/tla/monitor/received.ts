/**
 * Finds the channels that a guard reads. A monitor evaluates the guard on the packets that its node has received, which
 * are a subset of the channel. That is sound only if further packets cannot make the guard false.
 */
import { argOf, type Term, variableDeclaredBy } from '../modules/terms.js';
import { termsBehind } from '../prove/claim.js';
import { notLocal, type Role } from './refusals.js';
import { nativeOf, opened, variableOf } from './shapes.js';

/**
 * How a term follows one of its operands: 1 if it grows with the operand, -1 if it shrinks, and 0 if it may do either.
 * A set grows by gaining elements, and a Boolean by becoming true.
 */
type Direction = -1 | 0 | 1;

const ofOperators: Readonly<Record<string, readonly Direction[]>> = {
  '\\in': [0, 1],
  '\\notin': [0, -1],
  '\\subseteq': [-1, 1],
  '\\cup': [1, 1],
  '\\cap': [1, 1],
  '\\': [1, -1],
  SUBSET: [1],
  Cardinality: [1],
  '+': [1, 1],
  '-': [1, -1],
  '>': [1, -1],
  '>=': [1, -1],
  '<': [-1, 1],
  '<=': [-1, 1],
};

/** The directions of a binder's sets, and of its body. */
const ofBinders: Readonly<Record<string, readonly [Direction, Direction]>> = {
  exists: [1, 1],
  forall: [-1, 1],
  filter: [1, 1],
  map: [1, 0],
};

const isEmptySet = (term: Term): boolean => term.kind === 'set' && term.args.length === 0;

const isNatural = (term: Term): boolean => term.kind === 'value' && typeof term.value === 'number' && term.value >= 0;

const directionOf = (term: Term, i: number): Direction => {
  if (term.kind === 'and' || term.kind === 'or') return 1;
  if (term.kind === 'not') return -1;
  if (term.kind === 'implies') return i === 0 ? -1 : 1;
  if (term.kind === 'if') return i === 0 ? 0 : 1;
  if (term.kind === 'binder') return ofBinders[term.form]?.[i < term.args.length - 1 ? 0 : 1] ?? 0;
  const native = nativeOf(term) ?? '';
  const other = (): Term => opened(argOf(term, 1 - i));
  if (native === '#') return isEmptySet(other()) ? 1 : 0;
  if (native === '=') return isEmptySet(other()) ? -1 : 0;
  if (native === '*') return isNatural(other()) ? 1 : 0;
  return ofOperators[native]?.[i] ?? 0;
};

/** The channels that `guard` reads. Throws a `TlaError` if a further packet could make it false. */
export const channelsReadBy = (guard: Term, roles: ReadonlyMap<string, Role>): readonly string[] => {
  const isChannel = (term: Term): boolean =>
    term.kind === 'call' && roles.get(variableDeclaredBy(term.operator)?.name ?? '') === 'channel';
  const visit = (written: Term, direction: number): readonly string[] => {
    if (![...termsBehind([written])].some(isChannel)) return [];
    const term = opened(written);
    if (!isChannel(term)) return term.args.flatMap((arg, i) => visit(arg, direction * directionOf(term, i)));
    const channel = variableOf(term) as string;
    if (direction === 1) return [channel];
    return notLocal(
      term,
      'channel',
      `a packet of ${channel} that the node has not received could make this guard false`,
      `Ask only whether packets exist, as in \\E m \\in ${channel} : P, or receive them into a local variable`,
    );
  };
  return visit(guard, 1);
};
