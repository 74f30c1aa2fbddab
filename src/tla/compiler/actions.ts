/**
 * Generates the code that finds the states which satisfy an action or an initial predicate. As in TLC, conjuncts are
 * taken from left to right: `x' = e` and `x' \in S` assign `x'` if it has no value yet, and test it otherwise. The code
 * searches depth first, and undoes each assignment when it backtracks.
 */
import { coreOperators } from '../library/core.js';
import { levels } from '../modules/facts.js';
import { argOf, formOf, type Term, type TermOf, type Variable } from '../modules/terms.js';
import { equal, isSame } from '../values/compare.js';
import { elementsOf } from '../values/expect.js';
import { settled } from '../values/hash.js';
import { powerSet } from '../values/products.js';
import { isMember } from '../values/sets.js';
import { bindJointly, forEachBinding, jointDomain, loopOver } from './binders.js';
import { hasEffect, isChoice, maySkipEffect } from './effects.js';
import {
  assigningLevel,
  type Continuation,
  type Emitter,
  newState,
  type Place,
  type StateName,
  type StepName,
  writeLevel,
} from './emitter.js';
import { argumentsOf, calleeOf, enterLet, mustInline } from './operators.js';
import { writeArms } from './values.js';
import { componentsOf, storedVariable, testUnchanged, unfolded, variableOf } from './variables.js';

const assignedState = ({ frame }: Place): StateName => (frame.isInitial ? frame.current : frame.next);

/** `then` as a function, so that several branches can share its code. */
const shared = ({ code }: Emitter, then: Continuation): Required<Continuation> => {
  const name = then.name ?? code.fresh('k');
  if (then.name === undefined) code.nest(`const ${name} = () => {`, then.write, 'return false; };');
  return { name, write: () => code.line(`if (${name}()) return true;`) };
};

const inSequence = <T>(items: readonly T[], write: (item: T, then: Continuation) => void, then: Continuation): void => {
  const [first, ...rest] = items;
  if (first === undefined) then.write();
  else write(first, rest.length === 0 ? then : { write: () => inSequence(rest, write, then) });
};

const guard = (emitter: Emitter, term: Term, place: Place, then: Continuation): void =>
  emitter.code.nest(`if (${emitter.test(term, place)}) {`, then.write);

/** The variable that `term` would assign if it stood on the left of `=`. */
const targetOf = (emitter: Emitter, term: Term, place: Place): Variable | undefined => {
  const state = assignedState(place);
  if (emitter.analysis.of(term).level < assigningLevel(place)) return undefined;
  if (place.frame.isInitial) return variableOf(emitter, term, state);
  const inner = unfolded(emitter, term, state);
  return inner.kind === 'prime' ? variableOf(emitter, argOf(inner, 0), state) : undefined;
};

const assign = (
  { code }: Emitter,
  cell: string,
  value: string,
  isEqual: (old: string) => string,
  then: Continuation,
): void => {
  const old = code.define(cell);
  code.nest(`if (${old} === undefined || ${isEqual(old)}) { ${cell} = ${value};`, then.write, `${cell} = ${old}; }`);
};

const writeUnchanged = (emitter: Emitter, term: Term, place: Place, then: Continuation): void => {
  const { next } = place.frame;
  const keep = (component: Term, after: Continuation): void => {
    const variable = variableOf(emitter, component, next);
    if (variable === undefined) {
      guard(emitter, formOf('unchanged', [component], component.span), place, after);
      return;
    }
    const value = emitter.value(component, place);
    assign(
      emitter,
      `${next.name}[${variable.slot}]`,
      value,
      (old) => `${emitter.code.use(isSame)}(${old}, ${value})`,
      after,
    );
  };
  inSequence(componentsOf(emitter, term, next), keep, then);
};

/** Writes `x' = e`, `x' \in S` or `x' \subseteq S`, or else a test. */
const writeNative = (emitter: Emitter, term: TermOf<'call'>, place: Place, then: Continuation): void => {
  const { code } = emitter;
  const { span } = term;
  const relation = ['=', '\\in', '\\subseteq'].find((name) => coreOperators[name] === term.operator.native);
  const variable = relation === undefined ? undefined : targetOf(emitter, argOf(term, 0), place);
  if (variable === undefined) {
    guard(emitter, term, place, then);
    return;
  }
  const cell = `${assignedState(place).name}[${variable.slot}]`;
  const right = emitter.value(argOf(term, 1), place);
  const settle = emitter.results?.intern ?? settled;
  if (relation === '=') {
    const value = code.call(span, settle, right);
    assign(emitter, cell, value, (old) => code.at(span, `${code.use(equal)}(${old}, ${value})`), then);
    return;
  }
  const set = relation === '\\in' ? right : code.call(span, powerSet, right);
  const old = code.define(cell);
  const choices = `${old} === undefined ? ${code.use(elementsOf)}(${set}) : ${code.use(isMember)}(${old}, ${set}) ? [${old}] : []`;
  loopOver(emitter, code.define(code.at(span, choices)), (element) => {
    code.line(`${cell} = ${code.call(span, settle, element)};`);
    then.write();
  });
  code.line(`${cell} = ${old};`);
};

/** `\A` is a conjunction with one conjunct per element, so the code is a recursive function of the element's index. */
const writeForall = (emitter: Emitter, term: TermOf<'binder'>, place: Place, then: Continuation): void => {
  const { code } = emitter;
  const items = code.call(term.span, elementsOf, jointDomain(emitter, term, place));
  const [from, index] = [code.fresh('k'), code.fresh('i')];
  const rest = { write: () => code.line(`if (${from}(${index} + 1)) return true;`) };
  const writeElement = (): void => {
    code.nest(`if (${index} === ${items}.length) {`, then.write, 'return false; }');
    emitter.action(argOf(term, -1), bindJointly(emitter, term, code.define(`${items}[${index}]`), place), rest);
  };
  code.nest(`const ${from} = (${index}) => {`, writeElement, 'return false; };');
  code.line(`if (${from}(0)) return true;`);
};

const writeCall = (
  emitter: Emitter,
  call: TermOf<'call'>,
  place: Place,
  then: Continuation,
  step: StepName | undefined,
): void => {
  const { analysis, code } = emitter;
  const { operator, args, span } = call;
  // An operator argument may turn out to be an assignment, and so may an argument that reads an assigned variable.
  const mayAssign = (arg: Term, i: number): boolean =>
    operator.parameters[i]?.arity !== 0 || analysis.of(arg).level >= assigningLevel(place);
  const mayBranch = (arg: Term): boolean => (step === undefined || isChoice(arg)) && hasEffect(arg);
  if (
    mustInline(emitter, call) ||
    ((args.some(mayAssign) || args.some(mayBranch)) && !analysis.isRecursive(operator))
  ) {
    emitter.action(analysis.inlined(call), place, then, step && { name: operator.name, span: operator.span, args: [] });
    return;
  }
  const mode = step === undefined ? 'action' : 'namedAction';
  const values = argumentsOf(emitter, call, place, mode);
  const { name, states } = calleeOf(emitter, operator, place, mode);
  code.line(
    `if (${code.at(span, `${name}(${[...states, shared(emitter, then).name, ...values].join(', ')})`)}) return true;`,
  );
};

const writeCompose = (emitter: Emitter, term: Term, place: Place, then: Continuation): void => {
  const { current, next } = place.frame;
  const middle = newState(emitter, next.instance);
  writeLevel(emitter, current, middle, 0);
  const second = (): void =>
    emitter.action(argOf(term, 1), { ...place, frame: { current: middle, next, isInitial: false } }, then);
  emitter.action(argOf(term, 0), { ...place, frame: { current, next: middle, isInitial: false } }, { write: second });
};

const announce = ({ code, actions, probe }: Emitter, { name, span, args }: StepName): void => {
  const known = actions.findIndex((action) => action.span === span && action.name === name);
  const index = known >= 0 ? known : actions.push({ name, span }) - 1;
  const target = code.use(probe);
  code.line(`${target}.disjunct = '${code.fresh('d')}'; ${target}.instance = (${target}.instance + 1) & 0x3fffffff;`);
  code.line(`${target}.index = ${index}; if (${target}.isTracing) ${target}.args = [${args.join(', ')}];`);
};

/** Compiles the terms below which no operator can give the step its name. */
const writeUnnamed = (emitter: Emitter, term: Term, place: Place, then: Continuation): void => {
  const write = (part: Term, after: Continuation): void => emitter.action(part, place, after);
  if (term.kind === 'and') inSequence(term.args, write, then);
  else if (term.kind === 'if' || term.kind === 'case') {
    const after = shared(emitter, then);
    writeArms(emitter, term, place, (arm) => write(arm, after));
  } else if (term.kind === 'implies')
    write(formOf('if', [...term.args, { kind: 'value', value: true, args: [], span: term.span }], term.span), then);
  else if (term.kind === 'square')
    write(formOf('or', [argOf(term, 0), formOf('unchanged', [argOf(term, 1)], term.span)], term.span), then);
  else if (term.kind === 'angle')
    write(argOf(term, 0), {
      write: () => emitter.code.nest(`if (!${testUnchanged(emitter, argOf(term, 1), place, true)}) {`, then.write),
    });
  else if (term.kind === 'unchanged') writeUnchanged(emitter, argOf(term, 0), place, then);
  else if (term.kind === 'compose') writeCompose(emitter, term, place, then);
  else if (term.kind === 'binder' && term.form === 'forall') writeForall(emitter, term, place, then);
  else if (term.kind === 'call' && term.operator.native !== undefined) writeNative(emitter, term, place, then);
  else guard(emitter, term, place, then);
};

/** A step is named after the innermost definition that is reached through disjunctions, `\E` and LET. */
const writeParts = (emitter: Emitter, term: Term, place: Place, then: Continuation, step?: StepName): void => {
  const isDefined =
    term.kind === 'call' &&
    term.operator.body !== undefined &&
    storedVariable(term.operator, place.frame.current) === undefined;
  if (term.kind === 'or') {
    const after = term.args.length === 1 ? then : shared(emitter, then);
    for (const arg of term.args) emitter.code.nest('{', () => emitter.action(arg, place, after, step));
  } else if (term.kind === 'binder' && term.form === 'exists')
    forEachBinding(emitter, term, place, (inner) => emitter.action(argOf(term, -1), inner, then, step));
  else if (term.kind === 'let') emitter.action(argOf(term, 0), enterLet(emitter, term, place, true), then, step);
  else if (isDefined) writeCall(emitter, term, place, then, step);
  else {
    if (step !== undefined) announce(emitter, step);
    writeUnnamed(emitter, term, place, then);
  }
};

/**
 * Writes a choice that assigns nothing. As in TLC, every branch runs, unless all variables already have their values.
 * Only the first true branch continues, because the others would lead to the same states.
 */
const writeEveryBranch = (emitter: Emitter, term: Term, place: Place, then: Continuation): void => {
  const { code, variableCount, levelSlot } = emitter;
  const [after, isTaken] = [shared(emitter, then), code.fresh('v')];
  const once = { write: () => code.nest(`if (!${isTaken}) { ${isTaken} = true;`, after.write) };
  const isComplete = `${assignedState(place).name}.indexOf(undefined) >= ${levelSlot ?? variableCount}`;
  code.nest(`if (${isComplete}) {`, () => guard(emitter, term, place, after));
  code.nest(`else { let ${isTaken} = false;`, () => writeParts(emitter, term, place, once));
};

/** Writes a `\A` that assigns nothing as a loop, so that a large domain cannot overflow the stack. */
const writeEveryElement = (emitter: Emitter, term: TermOf<'binder'>, place: Place, then: Continuation): void => {
  const { code } = emitter;
  const [label, holds] = [code.fresh('b'), code.fresh('v')];
  code.nest(`${label}: {`, () => {
    forEachBinding(emitter, term, place, (inner) => {
      code.line(`let ${holds} = false;`);
      emitter.action(argOf(term, -1), inner, { write: () => code.line(`${holds} = true;`) });
      code.line(`if (!${holds}) break ${label};`);
    });
    then.write();
  });
};

/** Writes the code that runs `then` for each way to satisfy `term`. */
export const writeAction = (emitter: Emitter, term: Term, place: Place, then: Continuation, step?: StepName): void => {
  const { level } = emitter.analysis.of(term);
  if (level >= assigningLevel(place)) {
    writeParts(emitter, term, place, then, step);
    return;
  }
  if (step !== undefined) announce(emitter, step);
  const isConstantDefinition =
    level === levels.constant && term.kind === 'call' && term.args.length === 0 && !term.operator.isNested;
  if (isConstantDefinition || !maySkipEffect(term)) guard(emitter, term, place, then);
  else if (isChoice(term)) writeEveryBranch(emitter, term, place, then);
  else if (term.kind === 'binder' && term.form === 'forall') writeEveryElement(emitter, term, place, then);
  else writeParts(emitter, term, place, then);
};
