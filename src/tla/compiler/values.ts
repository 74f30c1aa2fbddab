/** Generates the code that evaluates a term. */
import { coreOperators } from '../library/core.js';
import type { Native } from '../library/native.js';
import { levels } from '../modules/facts.js';
import { argOf, formOf, type Term, type TermOf } from '../modules/terms.js';
import { TlaError } from '../syntax/source.js';
import { asBoolean } from '../values/expect.js';
import { apply, sequenceOf } from '../values/functions.js';
import { cartesianProduct, functionSet, recordSet } from '../values/products.js';
import { setOf, unionOf } from '../values/sets.js';
import { functionFrom } from '../values/value.js';
import { binderValue, mappedList } from './binders.js';
import { cachedConstant } from './caches.js';
import { type Emitter, type LocalBinding, newState, type Place, primedPlace, writeLevel } from './emitter.js';
import { callValue, enterLet, lazyArgument } from './operators.js';
import { remembered } from './remembered.js';
import { fail, warnOfForeignMember } from './support.js';
import { testUnchanged } from './variables.js';

const listOf = (emitter: Emitter, terms: readonly Term[], place: Place): string =>
  `[${terms.map((term) => emitter.value(term, place)).join(', ')}]`;

/** Evaluates `tests` in turn until one of them is `decisive`, which is then the result. */
const shortCircuit = ({ code }: Emitter, decisive: boolean, tests: readonly (() => string)[]): string => {
  const [result, label] = [code.fresh('v'), code.fresh('b')];
  code.nest(`let ${result} = ${decisive}; ${label}: {`, () => {
    for (const test of tests) code.line(`if (${decisive ? '' : '!'}(${test()})) break ${label};`);
    code.line(`${result} = ${!decisive};`);
  });
  return result;
};

/** Writes IF or CASE. `branch` writes the code for the arm that is taken. */
export const writeArms = (emitter: Emitter, term: Term, place: Place, branch: (arm: Term) => void): void => {
  const { code } = emitter;
  const label = code.fresh('b');
  code.nest(`${label}: {`, () => {
    for (let i = 0; i + 1 < term.args.length; i += 2)
      code.nest(`if (${emitter.test(argOf(term, i), place)}) {`, () => branch(argOf(term, i + 1)), `break ${label}; }`);
    if (term.args.length % 2 === 1) branch(argOf(term, -1));
    else code.call(term.span, fail, code.use('no condition of this CASE is true, and it has no OTHER'));
  });
};

/** Whether there is a way to satisfy `action`. */
const isSatisfiable = (emitter: Emitter, action: Term, place: Place): string => {
  const { code } = emitter;
  const result = code.fresh('v');
  const search = (): void => emitter.action(action, place, { write: () => code.line('return true;') });
  code.nest(`const ${result} = (() => {`, search, 'return false; })();');
  return result;
};

const nativeValue = (emitter: Emitter, term: Term, native: Native, place: Place): string => {
  const { code } = emitter;
  const [first] = term.args;
  // The sets in `UNION {...}` need no order, so they may be infinite.
  if (native === coreOperators.UNION && first?.kind === 'set')
    return code.call(term.span, unionOf, listOf(emitter, first.args, place));
  if (native === coreOperators.UNION && first?.kind === 'binder' && first.form === 'map')
    return code.call(term.span, unionOf, mappedList(emitter, first, place));
  const args = term.args.map((arg) => emitter.value(arg, place));
  if (!emitter.runtime.isStrict && (native === coreOperators['\\in'] || native === coreOperators['\\notin']))
    code.call(term.span, warnOfForeignMember, code.use(emitter.runtime), code.use(term.span), ...args);
  if (native.dependsOn === 'search' && emitter.levelSlot !== undefined)
    args.push(`${place.frame.current.name}?.[${emitter.levelSlot}]`);
  return code.call(term.span, native.run, ...(native.needsRuntime ? [code.use(emitter.runtime)] : []), ...args);
};

const localValue = (emitter: Emitter, term: TermOf<'local'>, place: Place): string => {
  const { code } = emitter;
  const { name, isLazy } = place.locals.get(term.local) as LocalBinding;
  if (term.args.length > 0)
    return code.define(`${name}(${term.args.map((arg) => lazyArgument(emitter, arg, place, false)).join(', ')})`);
  return isLazy ? code.define(`typeof ${name} === 'function' ? ${name}() : ${name}`) : name;
};

const logicValue = (emitter: Emitter, term: Term, place: Place): string => {
  const test = (index: number) => (): string => emitter.test(argOf(term, index), place);
  const unchanged = (): string => testUnchanged(emitter, argOf(term, -1), place, false);
  switch (term.kind) {
    case 'and':
    case 'or':
      return shortCircuit(
        emitter,
        term.kind === 'or',
        term.args.map((_, i) => test(i)),
      );
    case 'not':
      return emitter.code.define(`!${test(0)()}`);
    case 'implies':
      return shortCircuit(emitter, true, [() => `!${test(0)()}`, test(1)]);
    case 'unchanged':
      return unchanged();
    case 'square':
      return shortCircuit(emitter, true, [unchanged, test(0)]);
    case 'angle':
      return shortCircuit(emitter, false, [() => `!${unchanged()}`, test(0)]);
    case 'compose':
      return isSatisfiable(emitter, formOf('compose', term.args, term.span), place);
    case 'enabled': {
      const frame = { current: place.frame.current, next: newState(emitter, term.instance), isInitial: false };
      writeLevel(emitter, frame.current, frame.next, 1);
      return isSatisfiable(emitter, argOf(term, 0), { ...place, frame });
    }
    default:
      throw new TlaError(term.span, 'found a temporal formula; expected a formula about one state or one step');
  }
};

const computeValue = (emitter: Emitter, term: Term, place: Place): string => {
  const { code } = emitter;
  const { args, span } = term;
  const value = (index: number): string => emitter.value(argOf(term, index), place);
  switch (term.kind) {
    case 'value':
      return typeof term.value === 'object' ? code.use(term.value) : `(${term.value})`;
    case 'local':
      return localValue(emitter, term, place);
    case 'call':
      return term.operator.native === undefined
        ? callValue(emitter, term, place)
        : nativeValue(emitter, term, term.operator.native, place);
    case 'let':
      return emitter.value(argOf(term, 0), enterLet(emitter, term, place, false));
    case 'binder':
      return binderValue(emitter, term, place);
    case 'if':
    case 'case': {
      const result = code.fresh('v');
      code.line(`let ${result};`);
      writeArms(emitter, term, place, (arm) => code.line(`${result} = ${emitter.value(arm, place)};`));
      return result;
    }
    case 'set':
      return code.call(span, setOf, listOf(emitter, args, place));
    case 'tuple':
      return code.define(`${code.use(sequenceOf)}(${listOf(emitter, args, place)})`);
    case 'product':
      return code.call(span, cartesianProduct, listOf(emitter, args, place));
    case 'record':
      return code.define(`${code.use(functionFrom)}(${value(0)}, ${listOf(emitter, args.slice(1), place)})`);
    case 'recordSet':
      return code.call(span, recordSet, value(0), listOf(emitter, args.slice(1), place));
    case 'functionSet':
      return code.call(span, functionSet, value(0), value(1));
    case 'index':
      return code.call(span, emitter.readsFiles ? emitter.runtime.inputs.apply : apply, value(0), value(1));
    case 'prime':
      return emitter.value(argOf(term, 0), primedPlace(place));
    case 'unsupported':
      return code.call(span, fail, code.use(term.sentence));
    default:
      return logicValue(emitter, term, place);
  }
};

export const writeValue = (emitter: Emitter, term: Term, place: Place): string => {
  const { level, free, isImpure } = emitter.analysis.of(term);
  const isOperator = term.kind === 'binder' && term.form === 'lambda';
  const isWorthCaching = term.args.length > 0 || term.kind === 'tuple' || term.kind === 'set';
  if (level > levels.constant || free.size > 0 || isImpure || isOperator || !isWorthCaching || place.runsOnce)
    return remembered(emitter, term, place, () => computeValue(emitter, term, place));
  return cachedConstant(emitter, term, (top) => computeValue(emitter, term, top));
};

const booleanKinds: ReadonlySet<string> = new Set([
  'and',
  'or',
  'not',
  'implies',
  'unchanged',
  'square',
  'angle',
  'enabled',
]);

export const writeTest = (emitter: Emitter, term: Term, place: Place): string => {
  const { code } = emitter;
  const value = emitter.value(term, place);
  if (booleanKinds.has(term.kind)) return value;
  return code.define(
    `typeof ${value} === 'boolean' ? ${value} : ${code.at(term.span, `${code.use(asBoolean)}(${value})`)}`,
  );
};
