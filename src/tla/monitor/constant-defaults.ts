/**
 * Decides which constants a link need not supply. Except for `Nodes`, a constant has a default only if that value
 * satisfies every assumption about it, because a proof says nothing about other values.
 */
import type { ConstantDefault, ConstantUse } from '../../refinement/monitor/outline.js';
import { argOf, type Term } from '../modules/terms.js';
import { termsBehind } from '../prove/claim.js';
import { unlessRefused } from './declarations.js';
import type { LocalModule } from './local-module.js';
import { type Bound, boundsOf, constantOf, isBinder, isLocal, nativeOf, opened, partsOf } from './shapes.js';

const isNamed = (term: Term, name: string): boolean => opened(term).kind === 'call' && constantOf(term) === name;

const mentionsConstant = (term: Term, name: string): boolean =>
  [...termsBehind([term])].some((inner) => inner.kind === 'call' && inner.operator.name === name);

/** The `S` of `S # {}`. */
const nonEmptyIn = (term: Term): Term | undefined => {
  const right = nativeOf(term) === '#' ? opened(argOf(term, 1)) : undefined;
  return right?.kind === 'set' && right.args.length === 0 ? opened(argOf(term, 0)) : undefined;
};

const saysNonEmpty = (term: Term, name: string): boolean => {
  const set = nonEmptyIn(term);
  return set !== undefined && isNamed(set, name);
};

/** Whether `term` is `name \notin S`, where `S` consists of sets that have no placeholder. */
const saysOutside = (term: Term, name: string): boolean => {
  const isPlain = (written: Term): boolean => {
    const set = opened(written);
    if (nativeOf(set) === '\\cup') return set.args.every(isPlain);
    if (set.kind === 'set') return set.args.every((element) => opened(element).kind === 'value');
    return set.kind === 'call' && set.args.length === 0;
  };
  return nativeOf(term) === '\\notin' && isNamed(argOf(term, 0), name) && isPlain(argOf(term, 1));
};

/** Whether `term` says that the quorums in `name` consist of nodes, or that two of them intersect. */
const holdsForMajorities = (written: Term, name: string, quorums: readonly Bound[] = []): boolean => {
  const term = opened(written);
  const isQuorum = (set: Term): boolean => quorums.some(({ local }) => isLocal(set, local));
  if (term.kind === 'and') return term.args.every((arg) => holdsForMajorities(arg, name, quorums));
  if (isBinder(term, 'forall')) {
    const bounds = boundsOf(term);
    const isOverQuorums = bounds.every(({ domain }) => isNamed(domain, name));
    return isOverQuorums && holdsForMajorities(argOf(term, -1), name, [...quorums, ...bounds]);
  }
  if (nativeOf(term) === '\\subseteq') {
    const right = opened(argOf(term, 1));
    if (isQuorum(argOf(term, 0))) return isNamed(right, 'Nodes');
    return isNamed(argOf(term, 0), name) && nativeOf(right) === 'SUBSET' && isNamed(argOf(right, 0), 'Nodes');
  }
  const set = nonEmptyIn(term);
  return set !== undefined && (isNamed(set, name) || (nativeOf(set) === '\\cap' && set.args.every(isQuorum)));
};

/** The constants that the types of the module's channels and variables mention. */
interface InTypes {
  readonly placeholders: ReadonlySet<string>;
  readonly constantSets: ReadonlySet<string>;
}

/** The default of each constant in `uses` that has one. */
export const defaultsOf = (
  { linked }: LocalModule,
  uses: ReadonlyMap<string, ConstantUse>,
  { placeholders, constantSets }: InTypes,
): ReadonlyMap<string, ConstantDefault | undefined> => {
  const assumesOnly = (name: string, isAllowed: (conjunct: Term) => boolean): boolean => {
    const about = (terms: readonly Term[]): readonly Term[] => terms.filter((term) => mentionsConstant(term, name));
    const conjuncts = (): readonly Term[] => about(linked.assumptions).flatMap((all) => partsOf('and', all));
    return unlessRefused(() => about(conjuncts()).every(isAllowed), false);
  };
  const free = [...placeholders].filter(
    (name) => uses.get(name) === 'value' && assumesOnly(name, (term) => saysOutside(term, name)),
  );
  const defaultOf = (name: string, use: ConstantUse): ConstantDefault | undefined => {
    if (name === 'Nodes') return 'nodes';
    if (free.includes(name)) return 'placeholder';
    if (use === 'quorums')
      return assumesOnly(name, (term) => holdsForMajorities(term, name)) ? 'majorities' : undefined;
    const isAllowed = (term: Term): boolean => saysNonEmpty(term, name) || free.some((one) => saysOutside(term, one));
    return use === 'set' && constantSets.has(name) && assumesOnly(name, isAllowed) ? 'anyValue' : undefined;
  };
  return new Map([...uses].map(([name, use]) => [name, defaultOf(name, use)]));
};
