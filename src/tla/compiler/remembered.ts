/** Generates the look-ups that keep a costly expression from being computed again for the same values. */
import { termsUsedBy } from '../modules/dependencies.js';
import { levels } from '../modules/facts.js';
import { type Term, variableDeclaredBy } from '../modules/terms.js';
import type { Emitter, Place } from './emitter.js';

const isLoop = (term: Term): boolean => term.kind === 'binder' && term.form !== 'except' && term.form !== 'lambda';

const isRecursion = ({ analysis }: Emitter, term: Term): boolean =>
  term.kind === 'call' && term.operator.body !== undefined && analysis.isRecursive(term.operator);

/** Writes code that counts one iteration of a loop, or one recursive call. */
export const countStep = ({ code, results }: Emitter): void => {
  if (results !== undefined) code.line(`${code.use(results)}.steps = (${code.use(results)}.steps + 1) | 0;`);
};

/**
 * The code for everything that the value of `term` depends on, if the term is worth remembering: a loop, a recursive
 * call, or a LET around either. Connectives are not, because each of their operands reads fewer variables.
 */
const inputsOf = (emitter: Emitter, term: Term, { frame, locals, runsOnce }: Place): string[] | undefined => {
  const isCostly = (part: Term): boolean => isLoop(part) || isRecursion(emitter, part);
  if (runsOnce || !(isCostly(term) || term.kind === 'let')) return undefined;
  if (term.kind === 'binder' && term.form === 'recursiveFunction') return undefined;
  const { level, free, isImpure } = emitter.analysis.of(term);
  if (level > levels.state || isImpure) return undefined;
  if (level === levels.state && frame.current.instance !== undefined) return undefined;
  if ([...free].some((local) => local.arity > 0 || !locals.has(local))) return undefined;
  const parts = [...termsUsedBy([term])];
  if (!parts.some(isCostly)) return undefined;
  const inputs = new Set([...free].map((local) => locals.get(local)?.name as string));
  for (const part of level === levels.state ? parts : []) {
    const variable = part.kind === 'call' ? variableDeclaredBy(part.operator) : undefined;
    if (variable !== undefined && variable.instance === undefined)
      inputs.add(`${frame.current.name}[${variable.slot}]`);
  }
  return [...inputs];
};

/** The value of `term`, which `compute` writes. Where that can pay, the code first looks for a remembered result. */
export const remembered = (emitter: Emitter, term: Term, place: Place, compute: () => string): string => {
  const { code, results } = emitter;
  const inputs = results && inputsOf(emitter, term, place);
  if (results === undefined || inputs === undefined) return compute();
  const site = code.use(results.newSite());
  const entry = code.define(`--${site}.pause < 0 ? ${site}.lookUp([${inputs.join(', ')}]) : undefined`);
  const result = code.fresh('v');
  code.nest(`let ${result} = ${entry}?.result; if (${result} === undefined) {`, () => {
    if (term.kind === 'call') countStep(emitter);
    code.line(`${result} = ${compute()};`);
    code.line(`if (${entry} !== undefined) ${site}.store(${entry}, ${result});`);
  });
  return result;
};
