/** Translates tuples, and the operators of the module Sequences. */
import { applied, substituted } from '../modules/substitute.js';
import { argOf, type Local, localTerm, type Term } from '../modules/terms.js';
import type { Code, Operands } from './code.js';
import { nativeOf } from './shapes.js';

/** The operators of the Community Module SequencesExt whose definitions a monitor can follow. */
const definedOperators: readonly string[] = ['Front', 'Last', 'IsPrefix', 'IsSuffix', 'ToSet'];

const sequence = (text: string): Code => ({ text, kind: 'Sequence' });

/** The code of an opened term that builds or takes apart a sequence, or `undefined` for any other term. */
export const sequenceCode = (to: Operands, term: Term): Code | undefined => {
  const operand = (i: number): string => to.as('Sequence', argOf(term, i));
  const helper = (name: string, ...args: string[]): string => `${to.sequenceHelper(name)}(${args.join(', ')})`;
  if (term.kind === 'tuple') return sequence(helper('of', `[${term.args.map((arg) => to.part(arg)).join(', ')}]`));
  if (term.kind === 'call' && term.operator.body !== undefined && definedOperators.includes(term.operator.name))
    return to.value(substituted(term.operator.body, term.operator.parameters, term.args));
  switch (nativeOf(term)) {
    case 'Len':
      return { text: `${operand(0)}.length`, kind: 'Integer' };
    case 'Append':
      return sequence(`${operand(0)}.append(${to.part(argOf(term, 1))})`);
    case '\\o':
      return sequence(`${operand(0)}.concat(${operand(1)}.toArray())`);
    case 'Head':
      return { text: helper('valueAt', operand(0), '1') };
    case 'Tail':
      return sequence(helper('tail', operand(0)));
    case 'SubSeq':
      return sequence(helper('slice', operand(0), to.as('Integer', argOf(term, 1)), to.as('Integer', argOf(term, 2))));
    case 'SelectSeq': {
      const item: Local = { name: 'item', arity: 0 };
      const items = `${operand(0)}.toArray()`;
      const test = `(${to.bind(item)}) => ${to.as('Boolean', applied(argOf(term, 1), [localTerm(item, term.span)]))}`;
      return sequence(helper('of', `${items}.filter(${test})`));
    }
    case 'Range':
      return { text: helper('rangeOf', to.value(argOf(term, 0)).text), kind: 'Set' };
    default:
      return undefined;
  }
};

/** Tests whether `x` is in `Seq(S)` or in `S \X T`. It returns `undefined` for any other opened set. */
export const sequenceMember = (to: Operands, x: string, set: Term): string | undefined => {
  const isProduct = set.kind === 'product';
  if (!isProduct && nativeOf(set) !== 'Seq') return undefined;
  const items = to.bind({ name: 'items', arity: 0 });
  const item = to.bind({ name: 'item', arity: 0 });
  const tests = isProduct
    ? [`${items}.length === ${set.args.length}`, ...set.args.map((factor, i) => to.member(`${items}[${i}]`, factor))]
    : [`${items}.every((${item}) => ${to.member(item, argOf(set, 0))})`];
  return `${to.sequenceHelper('isSequence')}(${x}, (${items}) => ${tests.join(' && ')})`;
};
