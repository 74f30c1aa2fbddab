/** Translates the expressions that build functions, and the updates of an EXCEPT. */
import { argOf, type Local, type Term, type TermOf } from '../modules/terms.js';
import type { Code, Operands } from './code.js';
import { misshapen, unsupported } from './refusals.js';
import { boundsOf, isBinder, isInfinite, nativeOf, opened } from './shapes.js';

/** `![a][b] = e`, where `old` is the `@` in `e`. */
export interface Update {
  readonly path: readonly Term[];
  readonly old: Local;
  readonly value: Term;
}

/** The function of `[f EXCEPT ...]` and its updates, in order. Any other term is a function without updates. */
export const updatesOf = (written: Term): { readonly base: Term; readonly updates: readonly Update[] } => {
  const term = opened(written);
  if (!isBinder(term, 'except')) return { base: term, updates: [] };
  const { base, updates } = updatesOf(argOf(term, 0));
  const old = term.patterns[0]?.locals[0] as Local;
  return { base, updates: [...updates, { path: term.args.slice(1, -1), old, value: argOf(term, -1) }] };
};

/** A JavaScript function from a value to that value after the update. */
export const changeCode = (to: Operands, { path: [key, ...path], old, value }: Update): string => {
  const name = to.bind({ name: 'old', arity: 0 });
  if (key !== undefined)
    return `(${name}) => ${to.helper('except')}(${name}, ${to.value(key).text}, ${changeCode(to, { path, old, value })})`;
  to.bind(old, { text: name, isLive: true });
  return `(${name}) => ${to.part(value)}`;
};

/** The value `base` after the updates. */
export const updatedCode = (to: Operands, base: string, updates: readonly Update[]): string =>
  updates.reduce((before, update) => `(${changeCode(to, update)})(${before})`, base);

/** The one bound name of `[x \in S |-> e]`. */
export const boundOf = (term: TermOf<'binder'>) => {
  const [bound, other] = boundsOf(term);
  return bound !== undefined && other === undefined ? bound : unsupported(term, 'a function of several arguments');
};

/** Refuses a use of a function over an infinite set that would need all of its values. */
export const refuseInfinite = (place: Term, domain: Term): void => {
  if (isInfinite(domain))
    misshapen(
      place,
      'a monitor cannot hold all values of a function over an infinite set. Make it the initial value of v[n], read it only as v[n][k], and change it only with EXCEPT ![n][k]',
    );
};

/** The code of a term that builds a function, or `undefined` for any other term. */
export const functionCode = (to: Operands, term: Term): Code | undefined => {
  const record = (text: string): Code => ({ text, kind: 'Record' });
  const [left, right] = [argOf(term, 0), argOf(term, 1)];
  if (term.kind === 'tuple' && term.args.length === 0 && !to.hasSequences) return record('({})');
  if (nativeOf(term) === '@@') return record(`({ ...${to.as('Record', right)}, ...${to.as('Record', left)} })`);
  if (nativeOf(term) === ':>')
    return record(`${to.helper('functionOf')}([${to.value(left).text}], () => ${to.part(right)})`);
  if (isBinder(term, 'except')) {
    const { base, updates } = updatesOf(term);
    const text = updatedCode(to, to.value(base).text, updates);
    return to.hasSequences ? { text } : record(text);
  }
  if (!isBinder(term, 'function')) return undefined;
  const { local, domain } = boundOf(term);
  refuseInfinite(term, domain);
  const from = to.listed(domain);
  return record(`${to.helper('functionOf')}(${from}.toJSON(), (${to.bind(local)}) => ${to.part(argOf(term, -1))})`);
};
