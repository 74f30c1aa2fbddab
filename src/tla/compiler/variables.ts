/** Reads variables, and finds the variables behind definitions, substitutions and tuples. */
import { levels } from '../modules/facts.js';
import { substituted } from '../modules/substitute.js';
import {
  argOf,
  type InstanceId,
  type Operator,
  type Term,
  type Variable,
  variableDeclaredBy,
} from '../modules/terms.js';
import type { Span } from '../syntax/source.js';
import { isSame } from '../values/compare.js';
import { type Emitter, type Place, primedPlace, type StateName } from './emitter.js';
import { fail } from './support.js';

const isWithin = (inner: InstanceId, outer: InstanceId): boolean =>
  inner === outer || (inner !== undefined && isWithin(inner.outer, outer));

/** The variable that `operator` declares, if `state` has a slot for it. Other variables stand for their substitutes. */
export const storedVariable = (operator: Operator, state: StateName): Variable | undefined => {
  const variable = variableDeclaredBy(operator);
  return isWithin(state.instance, variable?.instance) ? variable : undefined;
};

export const readVariable = ({ code }: Emitter, { name, slot }: Variable, state: StateName, span: Span): string => {
  const sentence = `the variable ${name} is read before this step or initial predicate has given it a value`;
  return code.define(`${state.name}[${slot}] ?? ${code.at(span, `${code.use(fail)}(${code.use(sentence)})`)}`);
};

/** `term` without the definitions that only name it. */
export const unfolded = (emitter: Emitter, term: Term, state: StateName): Term => {
  if (term.kind !== 'call') return term;
  const { operator, args } = term;
  const { analysis } = emitter;
  if (operator.body === undefined || storedVariable(operator, state) !== undefined) return term;
  if (analysis.isRecursive(operator) || analysis.of(term).level === levels.constant) return term;
  return unfolded(
    emitter,
    args.length === 0 ? operator.body : substituted(operator.body, operator.parameters, args),
    state,
  );
};

/** The variable of `state` that `term` stands for, if any. */
export const variableOf = (emitter: Emitter, term: Term, state: StateName): Variable | undefined => {
  const inner = unfolded(emitter, term, state);
  if (inner.kind === 'let') return variableOf(emitter, argOf(inner, 0), state);
  return inner.kind === 'call' ? storedVariable(inner.operator, state) : undefined;
};

/** The components of nested tuples such as `vars`. The whole is unchanged if each of them is. */
export const componentsOf = (emitter: Emitter, term: Term, state: StateName): Term[] => {
  if (emitter.analysis.of(term).level === levels.constant) return [];
  const inner = unfolded(emitter, term, state);
  return inner.kind === 'tuple' ? inner.args.flatMap((arg) => componentsOf(emitter, arg, state)) : [term];
};

/**
 * Writes the test `UNCHANGED term`. If `mayBeOpen`, a variable without a value is an error only if nothing else
 * changes. Counting it as changed would keep a fair action enabled forever, and every property would hold for lack of
 * behaviors.
 */
export const testUnchanged = (emitter: Emitter, term: Term, place: Place, mayBeOpen: boolean): string => {
  const { code } = emitter;
  const { next } = place.frame;
  const [result, label] = [code.fresh('v'), code.fresh('b')];
  code.nest(`let ${result} = false; ${label}: {`, () => {
    const failures: string[] = [];
    for (const component of componentsOf(emitter, term, next)) {
      const writeComparison = (): void => {
        const [before, after] = [emitter.value(component, place), emitter.value(component, primedPlace(place))];
        code.line(`if (!${code.call(component.span, isSame, before, after)}) break ${label};`);
      };
      const variable = mayBeOpen ? variableOf(emitter, component, next) : undefined;
      if (variable === undefined) {
        writeComparison();
        continue;
      }
      const cell = `${next.name}[${variable.slot}]`;
      const sentence = `the action gives ${variable.name} no value, but its subscript depends on it; add UNCHANGED ${variable.name} to the action, or remove ${variable.name} from the subscript`;
      code.nest(`if (${cell} !== undefined) {`, writeComparison);
      failures.push(`if (${cell} === undefined) ${code.at(term.span, `${code.use(fail)}(${code.use(sentence)})`)};`);
    }
    for (const line of failures) code.line(line);
    code.line(`${result} = true;`);
  });
  return result;
};
