/** Keeps a claim such as `balance \in Nat` true for a balance of 100, although the small model's `Nat` stops at 3. */
import { argOf, type Term } from '../../../modules/terms.js';
import { termsBehind } from '../../claim.js';
import { builtinOf } from '../../encoding/closure.js';
import { isInfinite } from './bounds.js';
import { unfolded } from './expressions.js';

const uncutSet = (written: Term): Term => {
  if (![...termsBehind([written])].some(isInfinite)) return written;
  const set = unfolded(written);
  // The copy of the operator stays infinite when the small model redefines the original.
  if (set.kind === 'call' && isInfinite(set)) return { ...set, operator: { ...set.operator } };
  // The functions in a state have the small model's domains.
  return { ...set, args: set.args.map((arg, i) => (set.kind === 'functionSet' && i === 0 ? arg : uncutSet(arg))) };
};

/** The same formula, whose tests of membership ignore the cut. Call it before the small model changes `Nat`. */
export const uncut = (formula: Term): Term =>
  ['\\in', '\\subseteq'].includes(builtinOf(formula) ?? '')
    ? { ...formula, args: [argOf(formula, 0), uncutSet(argOf(formula, 1))] }
    : { ...formula, args: formula.args.map(uncut) };
