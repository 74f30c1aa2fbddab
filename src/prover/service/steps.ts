/** What `execute` does with a request, and `executeMigration` with a migration, on symbolic values. */
import { delayMsMax, keyLengthMax } from '../../services/context.js';
import type { Definition, RequestDefinition } from '../../services/definition.js';
import type { Shape } from '../../services/shape.js';
import { itemAt } from '../interpreter/arrays.js';
import { call } from '../interpreter/interpreter.js';
import { knownSourceOf, lift } from '../interpreter/lift.js';
import { same } from '../interpreter/operators.js';
import * as P from '../interpreter/paths.js';
import { lengthOf } from '../interpreter/rows.js';
import { lengthOfText } from '../interpreter/strings.js';
import * as V from '../interpreter/values.js';
import * as T from '../logic/terms.js';
import { Type } from '../state/types.js';
import { asRefusal, replyTo } from './refusals.js';
import { fits, normalized, trimmed } from './shapes.js';

export interface Context {
  readonly service: Definition;
  readonly nowMs: T.Term;
  /** Gets the name of each request that the code schedules. */
  readonly scheduled?: Set<string>;
}

/** `next` is absent if the state stays the same object. */
export interface Outcome {
  readonly next?: V.Value;
  readonly reply: V.Value;
}

const isTimerRequest = ({ service, scheduled }: Context, timer: V.Value): T.Term => {
  const tag = timer instanceof V.Obj ? V.force(P.read(timer).fields.get('tag')) : undefined;
  // An earlier version's requests may fail, so without a refusal, its timer would be missing from `scheduled`.
  if (timer instanceof V.Foreign || tag instanceof V.Sym)
    P.refuse("a timer's request must be a plain object whose tag is a constant");
  const request = typeof tag === 'string' ? service.requests.get(tag) : undefined;
  if (request === undefined || request.isRead || !(timer instanceof V.Obj)) return T.FALSE;
  scheduled?.add(tag as string);
  const fitsArgument = (name: string, shape: Shape): T.Term => {
    const given = V.force(timer.fields.get(name));
    const value = normalized(shape, given);
    // A node stores the arguments, with their defaults, like a part of the state.
    if (V.isContainer(value)) new Type().widen(value);
    return given === undefined && 'fallback' in shape ? T.TRUE : fits(shape, value);
  };
  return T.and(...request.args.entries().map(([name, { shape }]) => fitsArgument(name, shape)));
};

/** The proof lets every request arrive at any time. So timers add no behavior, and only their arguments matter. */
const timeMembers = (context: Context, isRead: boolean): Readonly<Record<string, V.Held>> => {
  const cancel: V.Native = (key) => {
    P.demand('valid', T.bool(!isRead), 'a read changes a timer');
    const isKey = V.typeOf(key) === 'string' ? T.le(lengthOfText(V.termOf(key)), T.int(keyLengthMax)) : T.FALSE;
    P.demand('valid', isKey, `a timer's key is not text of at most ${keyLengthMax} characters`);
    return undefined;
  };
  const schedule: V.Native = (key, afterMs, timer) => {
    const isDelay = V.isInteger(afterMs) ? T.between(-delayMsMax, V.termOf(afterMs), delayMsMax) : T.FALSE;
    P.demand('valid', isDelay, `a timer's delay is not a whole number of at most ${delayMsMax} ms`);
    P.demand('valid', isTimerRequest(context, timer), "a timer's request does not fit its declaration");
    return cancel(key);
  };
  return { nowMs: V.number(context.nowMs), schedule: V.native(schedule), cancel: V.native(cancel) };
};

/** No request can read an event, so only its type matters. */
const emitter = ({ events }: Definition, isRead: boolean): V.Fn =>
  V.native((name, value) => {
    if (isRead) P.fail('a read emits an event');
    const [event, { shape }] =
      [...(events ?? [])].find(([declared]) => P.branch(same(name, declared))) ??
      P.fail('it emits an event that "events" does not declare');
    P.demand('valid', fits(shape, normalized(shape, value)), `the event "${event}" does not fit its type`);
    return undefined;
  });

const contextOf = (members: Readonly<Record<string, V.Held>>): V.Namespace =>
  new V.Namespace('the context', new Map(Object.entries(members)));

const isState = (value: V.Value, state: V.Held): boolean => {
  const [identity, before] = [value, V.force(state)].map((one) => (V.isContainer(one) ? one.identity : undefined));
  return identity !== undefined && identity.path === '' && identity.state === before?.state;
};

/** Makes the start of `fn` the place of what follows. */
const moveTo = (fn: object): void => {
  const source = knownSourceOf(fn);
  P.here.place = source && { source, node: source.node };
};

const pairOf = (returned: V.Value): readonly V.Value[] => {
  if (returned instanceof V.Foreign) P.refuse(`it returns ${V.describe(returned)}`);
  const isPair = V.isArray(returned) && P.branch(T.eq(lengthOf(returned.parts), T.int(2)));
  if (!isPair) P.fail('it returns neither [nextState, result] nor { error }');
  return [0, 1].map((i) => V.force(itemAt(returned as V.Seq, i)));
};

export const applyRequest = (
  context: Context,
  request: RequestDefinition,
  state: V.Held,
  args: V.Value,
  caller: V.Held,
): Outcome => {
  const { read, apply, isRead, isTimed, returns } = request;
  const time = isTimed ? timeMembers(context, isRead) : {};
  const third = contextOf({ ...time, caller, emit: emitter(context.service, isRead) });
  moveTo(read ?? apply);
  const returned = call(lift(read ?? apply), [state, args, third]);
  const refusal = asRefusal(returned);
  if (refusal !== undefined) return { reply: replyTo(request, refusal) };
  const [next, result] = read ? [null, returned] : pairOf(returned);
  if (asRefusal(result) !== undefined) P.fail('it returns a state and an error');
  const reply = request.trimResult ? trimmed([returns.shape], result) : result;
  if (next === undefined) P.fail('its next state is undefined');
  P.demand('valid', fits(returns.shape, reply), 'its result does not fit "returns"');
  return read || isState(next, state) ? { reply } : { next, reply };
};

export const applyMigration = (context: Context, state: V.Held): Outcome => {
  const migrate = context.service.migrate as object;
  moveTo(migrate);
  const next = call(lift(migrate), [state, contextOf(timeMembers(context, false))]);
  return next === undefined ? P.fail('it returns nothing') : { next, reply: 'ok' };
};

/** A predicate as formulas. Nothing is known about a refused path, so it counts against a goal and for a hypothesis. */
export interface Formula {
  readonly goal: T.Term;
  readonly hypothesis: T.Term;
  readonly refusals: readonly { readonly refusal: P.Refused; readonly condition: T.Term }[];
  readonly demands: readonly P.Demand[];
}

/** A predicate that throws is false. `undefined` means true if `allowsUndefined`, as it does for an invariant. */
export const formulaOf = (
  predicate: V.Value,
  args: readonly V.Held[],
  assumed: T.Term,
  allowsUndefined: boolean,
): Formula => {
  const verdictOf = (): T.Term => {
    P.here.place = undefined;
    const verdict = call(predicate, args);
    return V.typeOf(verdict) === 'boolean' ? V.termOf(verdict) : T.bool(verdict === undefined && allowsUndefined);
  };
  const [paths, demands] = P.demanding(() => P.explore(verdictOf, { assumed: [assumed] }));
  return {
    goal: P.merge(paths, ({ value }) => value ?? T.FALSE, T.TRUE),
    hypothesis: P.merge(paths, ({ value, stop }) => value ?? T.bool(stop instanceof P.Refused), T.TRUE),
    refusals: paths.flatMap((path) =>
      path.stop instanceof P.Refused ? [{ refusal: path.stop, condition: P.conditionOf(path) }] : [],
    ),
    demands,
  };
};

/** One execution of a request. `after` is absent if the state stays as it is. */
export interface Execution {
  readonly tag: string;
  readonly before: V.Held;
  readonly args: V.Held;
  readonly reply: V.Value;
  readonly after: V.Held;
  readonly condition: T.Term;
}

/** The `ensures` and `transitions` that apply to an execution, under the names that `check` gives them. */
export const stepFormulas = (
  service: Definition,
  { tag, before, args, reply, after, condition }: Execution,
): readonly (readonly [string, Formula])[] => {
  const ensures = Object.entries(service.requests.get(tag)?.ensures ?? {}).map(
    ([name, claim]) =>
      [
        `${tag} ensures: ${name}`,
        formulaOf(lift(claim), [before, args, reply, after === undefined ? before : after], condition, false),
      ] as const,
  );
  const transitions = Object.entries(after === undefined ? {} : (service.transitions ?? {})).map(
    ([name, claim]) => [name, formulaOf(lift(claim), [before, after], condition, false)] as const,
  );
  return [...ensures, ...transitions];
};
