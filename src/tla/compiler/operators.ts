/**
 * Generates code for LET, and for calls of defined operators. Arguments and LET definitions are evaluated on demand.
 */
import { levels } from '../modules/facts.js';
import { argOf, type Local, type Operator, ownParameters, type Term, type TermOf } from '../modules/terms.js';
import { TlaError } from '../syntax/source.js';
import { cachedConstant, writeValueBody } from './caches.js';
import {
  assigningLevel,
  constantFrame,
  type Emitter,
  type Frame,
  type Home,
  type Place,
  type StateName,
  topPlace,
  withLocals,
} from './emitter.js';
import { lazily } from './support.js';
import { readVariable, storedVariable } from './variables.js';

/** What a function for an operator does: compute its value, satisfy it as an action, or also name the step. */
export type Mode = 'value' | 'action' | 'namedAction';

const instanceNumbers = new WeakMap<object, number>();
let instanceCount = 0;

const numberOf = ({ instance }: StateName): number => {
  if (instance === undefined) return 0;
  if (!instanceNumbers.has(instance)) instanceNumbers.set(instance, ++instanceCount);
  return instanceNumbers.get(instance) as number;
};

/** Whether an operator of this level means in `frame` what it means where it is defined. */
const isSameFrame = (level: number, frame: Frame, home: Frame): boolean =>
  level === levels.constant || (frame.current === home.current && (level === levels.state || frame.next === home.next));

const homeOf = (emitter: Emitter, operator: Operator, place: Place): Home => {
  const home = place.homes.get(operator) ??
    emitter.globals.get(operator) ?? {
      block: emitter.code.top,
      place: topPlace(constantFrame),
      functions: new Map(),
      isVolatile: false,
      value: undefined,
    };
  if (!place.homes.has(operator)) emitter.globals.set(operator, home);
  return home;
};

/** The place of the body of a LET. Definitions that the body is sure to need are evaluated here. */
export const enterLet = (emitter: Emitter, term: TermOf<'let'>, place: Place, isAction: boolean): Place => {
  const { analysis, code } = emitter;
  const homes = new Map(place.homes);
  const inner = { ...place, homes };
  const block = code.reserve();
  for (const operator of term.operators) {
    const isVolatile = isAction && analysis.ofBody(operator).level >= assigningLevel(place);
    homes.set(operator, { block, place: inner, functions: new Map(), isVolatile, value: undefined });
  }
  const { needed } = analysis.of(argOf(term, 0));
  for (const operator of term.operators) {
    const home = homes.get(operator) as Home;
    const isPlain = operator.declares === undefined && home.functions.size === 0 && !analysis.isRecursive(operator);
    if (needed.has(operator) && isPlain && !home.isVolatile) home.value = emitter.value(operator.body as Term, inner);
  }
  return inner;
};

const writeBody = (emitter: Emitter, operator: Operator, home: Home, place: Place, mode: Mode): void => {
  const { code } = emitter;
  const body = operator.body as Term;
  if (mode === 'value') {
    writeValueBody(emitter, operator, home, place);
    return;
  }
  const args = ownParameters(operator).map((local) => place.locals.get(local)?.name as string);
  const step = mode === 'namedAction' ? { name: operator.name, span: operator.span, args } : undefined;
  emitter.action(body, place, { name: 'then', write: () => code.line('if (then()) return true;') }, step);
  code.line('return false;');
};

/**
 * The start of a call of the operator's function, up to its arguments. An action's first argument is its continuation.
 */
export const calleeOf = (
  emitter: Emitter,
  operator: Operator,
  place: Place,
  mode: Mode,
): { name: string; states: string[] } => {
  const { code, analysis } = emitter;
  const home = homeOf(emitter, operator, place);
  const { frame } = place;
  const { level, needed } = analysis.ofBody(operator);
  const isAtHome = mode === 'value' && isSameFrame(level, frame, home.place.frame);
  const key = isAtHome
    ? 'home'
    : `${mode} ${numberOf(frame.current)} ${numberOf(frame.next)} ${mode !== 'value' && frame.isInitial}`;
  const states = isAtHome ? [] : [frame.current.name, frame.next.name];
  const known = home.functions.get(key);
  if (known !== undefined) return { name: known, states };
  const name = code.fresh('f');
  home.functions.set(key, name);
  const [current, next] = [frame.current, frame.next].map(({ instance }) => ({ name: code.fresh('s'), instance })) as [
    StateName,
    StateName,
  ];
  const bindings = operator.parameters.map((local) => ({
    name: code.fresh('p'),
    isLazy: local.arity === 0 && (mode !== 'value' || !needed.has(local)),
  }));
  const own = isAtHome ? home.place : { ...home.place, frame: { current, next, isInitial: frame.isInitial } };
  const parameters = [
    ...(isAtHome ? [] : [current.name, next.name]),
    ...(mode === 'value' ? [] : ['then']),
    ...bindings.map((binding) => binding.name),
  ];
  code.into(home.block, () =>
    code.nest(`function ${name}(${parameters.join(', ')}) {`, () =>
      writeBody(emitter, operator, home, withLocals(own, operator.parameters, bindings), mode),
    ),
  );
  return { name, states };
};

/** Whether evaluating `term` is cheap and cannot fail. */
const isTrivial = (term: Term, place: Place): boolean =>
  term.kind === 'value' || (term.kind === 'call' && place.homes.get(term.operator)?.value !== undefined);

/** A value, or a function that computes it on demand. A volatile argument is computed again on every use. */
export const lazyArgument = (emitter: Emitter, arg: Term, place: Place, isVolatile: boolean): string => {
  const { code } = emitter;
  if (arg.kind === 'local' && arg.args.length === 0) return place.locals.get(arg.local)?.name as string;
  if (!isVolatile && isTrivial(arg, place)) return emitter.value(arg, place);
  const name = code.fresh('v');
  const open = `const ${name} = ${isVolatile ? '' : code.use(lazily)}(() => {`;
  code.nest(open, () => code.line(`return ${emitter.value(arg, place)};`), '});');
  return name;
};

/** The arguments of a call. Only those that the operator is sure to need are evaluated. */
export const argumentsOf = (
  emitter: Emitter,
  { operator, args }: TermOf<'call'>,
  place: Place,
  mode: Mode,
): string[] => {
  const { analysis } = emitter;
  const { needed, free } = analysis.ofBody(operator);
  return args.map((arg, i) => {
    const parameter = operator.parameters[i] as Local;
    // A trace shows every argument of an action, even one that the action does not use.
    if (!free.has(parameter) && mode !== 'namedAction') return 'undefined';
    const isVolatile = mode !== 'value' && analysis.of(arg).level >= assigningLevel(place);
    const isEager = parameter.arity > 0 || (!isVolatile && needed.has(parameter));
    return isEager ? emitter.value(arg, place) : lazyArgument(emitter, arg, place, isVolatile);
  });
};

/** Whether the call must be replaced by the operator's body. Throws a `TlaError` if it must but cannot. */
export const mustInline = ({ analysis }: Emitter, call: TermOf<'call'>): boolean => {
  if (!analysis.needsSubstitution(call)) return false;
  if (!analysis.isRecursive(call.operator)) return true;
  const { primed } = analysis.ofBody(call.operator);
  if (
    !call.args.some(
      (arg, i) => primed.has(call.operator.parameters[i] as Local) && analysis.of(arg).level > levels.constant,
    )
  )
    return false;
  throw new TlaError(
    call.span,
    `the recursive operator ${call.operator.name} primes a parameter, which is not supported; pass the primed value`,
  );
};

/** The value of a call of an operator that is not native. */
export const callValue = (emitter: Emitter, call: TermOf<'call'>, place: Place): string => {
  const { code, analysis } = emitter;
  const { operator, span } = call;
  const variable = storedVariable(operator, place.frame.current);
  if (variable !== undefined) return readVariable(emitter, variable, place.frame.current, span);
  const body = operator.body as Term;
  const { level, isImpure } = analysis.ofBody(operator);
  const home = place.homes.get(operator);
  const isAtHome = home !== undefined && isSameFrame(level, place.frame, home.place.frame);
  if (isAtHome && home.value !== undefined) return home.value;
  const hasParameters = operator.parameters.length > 0;
  const isAlias = !hasParameters && body.args.length === 0 && !analysis.isRecursive(operator);
  if (isAlias || mustInline(emitter, call)) return emitter.value(analysis.inlined(call), place);
  if (!hasParameters && level === levels.constant && analysis.isClosed(operator) && !(isImpure && operator.isNested))
    return cachedConstant(emitter, operator, (top) => emitter.value(body, top));
  const args = argumentsOf(emitter, call, place, 'value');
  const { name, states } = calleeOf(emitter, operator, place, 'value');
  const invocation = code.at(span, `${name}(${[...states, ...args].join(', ')})`);
  if (hasParameters || !isAtHome || home.isVolatile) return code.define(invocation);
  if (!home.functions.has('memo')) home.block.unshift(`let ${name}v;`);
  home.functions.set('memo', name);
  return code.define(`${name}v ??= ${invocation}`);
};
