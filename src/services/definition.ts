/** A service as the framework sees it: without its types, and with every execution checked. */

import { isDeepStrictEqual } from 'node:util';
import { isStackOverflow, warmedUp } from '../protocol/purity/call-stack.js';
import { mayCatchWrites } from '../protocol/purity/caught-writes.js';
import { asUserCall } from '../protocol/purity/detached-errors.js';
import { seeksHiddenWrites, writesBytes } from '../protocol/purity/hidden-writes.js';
import {
  breaksWriteRule,
  mayHideWritesIndirectly,
  screenedWrites,
  triesToWrite,
  type WriteRule,
} from '../protocol/purity/ignored-writes.js';
import { inheritedWriteWords, watchInheritedObjects } from '../protocol/purity/inherited-objects.js';
import { lending } from '../protocol/purity/loan.js';
import { stepMode } from '../protocol/purity/mode.js';
import { withPlainBytes } from '../protocol/purity/plain-bytes.js';
import { isWriteRefused } from '../protocol/purity/pure.js';
import { asReloaded, isReloading, storedAfter } from '../protocol/purity/reloaded.js';
import {
  freeze,
  isFreezing,
  isStoredState,
  mayHoldBytes,
  noteStoredState,
  storageMistake,
} from '../protocol/purity/storable.js';
import { NotStorable } from '../protocol/purity/stored-form.js';
import { type AbortCause, abortCauses, abortClause } from '../refinement/call-limiter.js';
import { noteRequest } from '../refinement/user-code.js';
import { showValue } from '../refinement/values/index.js';
import { E } from '../spec/prelude.js';
import { OutsideRecording } from '../spec/stop-node.js';
import {
  type AnyService,
  isRefusal,
  isService,
  type Refusal,
  type Request,
  type RequestContext,
  type ServiceContext,
} from './api.js';
import { type Recorded, requestContext, storedTimerChanges, type TimerChange } from './context.js';
import type { EmittedEvent } from './events.js';
import { failure, jsonOf, type Language, resultBytesMax, type Signature } from './language.js';
import { lostNumberMistake } from './lost-numbers.js';
import { ModuleFault } from './modules/modules.js';
import type { Predicates } from './predicates.js';
import { checkedRefusal } from './refusals.js';
import type { FieldType } from './shape.js';

type Arguments = Readonly<Record<string, unknown>>;

/** Claims about one request, by name. `reply` is its result or its refusal. */
export type Ensures<State = unknown, Args = Arguments, Reply = unknown> = Readonly<
  Record<string, (before: State, args: Args, reply: Reply, after: State) => boolean>
>;

/** Claims about every request or timer that changes the state, by name. They do not apply to a migration. */
export type Transitions<State = unknown> = Readonly<Record<string, (before: State, after: State) => boolean>>;

export interface RequestDefinition extends Signature {
  readonly isRead: boolean;
  readonly examples: readonly Arguments[];
  readonly isTimed: boolean;
  readonly aborts: readonly string[];
  /** Absent if a copy of release 0.9.0 or earlier has made the service. */
  readonly ensures?: Ensures;
  /** The type of the details of each error code. It is a struct. Absent if the request declares none. */
  readonly errors?: ReadonlyMap<string, FieldType>;
  /** For a request of `upgrade.keep`: removes the fields of a result that `returns` lacks. */
  readonly trimResult?: (result: unknown) => unknown;
  /** Replaces the limit on the JSON of a result. */
  readonly replyBytesMax?: number;
  readonly apply: (state: unknown, args: Arguments, context?: RequestContext & ServiceContext) => unknown;
  /** The author's function that `apply` wraps, if the request is a read. The prover reports its lines. */
  readonly read?: object | undefined;
}

export interface Definition {
  readonly name: string;
  readonly version: number;
  readonly init: unknown;
  readonly requests: ReadonlyMap<string, RequestDefinition>;
  /** The type of each event. Absent if the service declares none. */
  readonly events?: ReadonlyMap<string, FieldType>;
  /** The names of the consumers for which events are kept. Absent if the service declares none. */
  readonly consumers?: readonly string[];
  readonly retention?: { readonly eventsMs?: number; readonly keysMs?: number };
  readonly invariants: Predicates<unknown>;
  /** Absent if a copy of release 0.9.0 or earlier has made the service. */
  readonly transitions?: Transitions;
  /** The invariants and transitions that are not inherited. */
  readonly declaredInvariants: readonly string[];
  readonly linearizable: boolean;
  readonly language: Language;
  /** The version that this one upgrades. */
  readonly previous?: Definition;
  /** Converts a state of `previous`. */
  readonly migrate?: (state: unknown, context: ServiceContext) => unknown;
}

/** The versions of a service, oldest first. The oldest one's number identifies the cluster. */
export const versionsOf = (service: Definition): readonly [Definition, ...Definition[]] =>
  service.previous === undefined ? [service] : [...versionsOf(service.previous), service];

/** Whether a request of any version uses the time. */
export const isTimed = (service: Definition): boolean =>
  versionsOf(service).some(({ requests }) => [...requests.values()].some((request) => request.isTimed));

/** The first field of the declaration that only an engine supports, if any. */
const engineFieldOf = (service: Definition): string | undefined => {
  if (service.previous !== undefined) return 'upgrade';
  if (service.events !== undefined) return 'events';
  if (isTimed(service)) return 'timed';
  return service.requests.values().some(({ isInternal }) => isInternal) ? 'internal' : undefined;
};

/** Throws a `ModuleFault` if the service needs a replication engine. `form` names the system that it was given to. */
export const assertNeedsNoEngine = (service: Definition, form: string): void => {
  const field = engineFieldOf(service);
  if (field === undefined) return;
  const why = field === 'events' ? ', because it keeps no log of events' : '';
  throw new ModuleFault(
    `${service.name} uses "${field}", which ${form} does not support${why}: export the service as the module's default, and name the module as the cluster's "application"`,
  );
};

/** A registered symbol, because a test runner and the command line may each load a copy of this module. */
export const definitionKey = Symbol.for('ironkeel.service');

/** Throws a `ModuleFault` if `api` is not a service. */
export const definitionOf = (api: AnyService): Definition => {
  if (!isService(api) || !(definitionKey in api)) throw new ModuleFault('"api" must be the result of service({ ... })');
  return api[definitionKey] as Definition;
};

/** The text forms of a service's requests and replies. */
export const languageOf = (api: AnyService): Language => definitionOf(api).language;

export interface Circumstances {
  readonly nowMs?: number;
  /** The name of the client's credential. By default `null`. */
  readonly caller?: string | null;
  /** Whether a leader has found that the request fits the stack, so that an overflow is worth more attempts. */
  readonly isScreened?: boolean;
  /** Which writes that JavaScript ignores fail the request. In the logs of release 0.4.0, none did. */
  readonly writeRule?: WriteRule | 'none';
  /** Whether the request fails if it turns stored data into NaN. */
  readonly checksNumbers?: boolean;
  /** Whether the request gets no Buffers, and fails if it writes to bytes in place or catches the error of a write. */
  readonly checksBytes?: boolean;
  /** Whether the result is discarded. A write to bytes would outlast it, so that fails under every protocol version. */
  readonly isRehearsal?: boolean;
  /** Whether the request sees only what a reload would give it. */
  readonly reloads?: boolean;
  /** Whether a kept request fails if its result has further fields, as in the logs of release 0.9.0. */
  readonly refusesNewFields?: boolean;
  /** Whether a timer holds the objects that `schedule` got instead of copies, as in the logs of release 0.9.0. */
  readonly sharesTimerArguments?: boolean;
  /** Whether the code gets the stored bytes instead of copies, as in the logs of release 0.9.0. */
  readonly sharesBytes?: boolean;
  /** Whether the state comes from a user's step, which has got its own state in that form. */
  readonly isPart?: boolean;
  /** Rewords a refusal that the request has returned. */
  readonly markRefusal?: ((given: Refusal) => Refusal) | undefined;
}

export interface Executed {
  readonly state: unknown;
  readonly reply: unknown;
  /** `jsonOf(reply)`, if the request succeeded. */
  readonly replyJson?: string | undefined;
  /** The exception, if there was one. Its stack differs between nodes, so the reply does not include it. */
  readonly thrown?: unknown;
  /** The timer changes of a successful timed request, in order. */
  readonly timerChanges?: readonly TimerChange[];
  /** The events of a successful request, in order. Absent if there are none. */
  readonly events?: readonly EmittedEvent[];
}

/** Whether `value` is a promise. Its rejection is then ignored, because an unhandled one would end the process. */
export const dismissPromise = (value: unknown): boolean => {
  if (value instanceof Promise) value.catch(() => undefined);
  return value instanceof Promise;
};

/** The reply to a request that overflowed the stack. */
export const overflowFailure = (tag: string): Refusal =>
  failure(
    `${tag} overflowed the call stack: use a loop in place of recursion, or of spreading a long list into a call`,
  );

/** The reply to a request that was aborted in its rehearsal. */
export const abortFailure = (tag: string, cause: AbortCause): Refusal =>
  failure(`${abortClause(tag, cause)}, so nothing was changed`);

/** Whether an internal error is an `abortFailure`. A reply carries nothing but its text. */
export const isAbortFailure = (error: string): boolean =>
  abortCauses.some((cause) => error.endsWith(`${abortClause('', cause)}, so nothing was changed`));

/** The reply to a request whose write to its frozen state was ignored. */
export const ignoredWriteFailure = (tag: string): Refusal =>
  failure(
    `${tag} changed its state or an argument in place, in code that ignores the error, such as lodash's set or merge: give that code a deep copy`,
  );

/** `String` itself throws for an object without a prototype. */
export const thrownText = (thrown: unknown): string =>
  E.getOrElse(() => 'a value that is not an Error')(E.tryCatch(() => String(thrown), String));

const returnMistake = (language: Language, tag: string, returned: unknown): string | undefined => {
  if (Array.isArray(returned)) returned.forEach(dismissPromise);
  if (dismissPromise(returned)) return `${tag} returned a promise: it must not be asynchronous`;
  if (!Array.isArray(returned) || returned.length !== 2 || returned[0] === undefined)
    return `${tag} returned ${showValue(returned)}: return [nextState, result], or { error: 'why' } to refuse`;
  if (isRefusal(returned[1])) return `${tag} returned a state and an error: to refuse, return only { error: 'why' }`;
  return language.resultMistake(tag, returned[1]);
};

/** Leaves a malformed return value as it is, for `returnMistake`. */
const withResultTrimmed = (returned: unknown, trim: (result: unknown) => unknown): unknown =>
  Array.isArray(returned) && returned.length === 2 && !isRefusal(returned[1])
    ? [returned[0], trim(returned[1])]
    : returned;

type Check = (call: readonly unknown[], args: Arguments, passes: () => boolean) => boolean;

/** The check of purity repeats each call at once. Searching its writes again would cost more than the call itself. */
const checkedOnce = (): Check => {
  let lastPassed: { readonly call: readonly unknown[]; readonly args: Arguments } | undefined;
  return (call, args, passes) => {
    const last = lastPassed;
    lastPassed = undefined;
    if (last?.call.every((part, i) => part === call[i]) && isDeepStrictEqual(last.args, args)) return true;
    if (passes()) lastPassed = { call, args };
    return lastPassed !== undefined;
  };
};

const hasPassed = checkedOnce();
const hasLeftBytes = checkedOnce();
const hasNoWrite = checkedOnce();

export const refusalAdvice = ' (to refuse a request, return { error })';

export const inPlaceWords = 'changed its state in place: return a changed copy';

const executeOn = (
  service: Definition,
  state: unknown,
  request: Request,
  {
    nowMs = 0,
    caller = null,
    isScreened = false,
    writeRule = screenedWrites() ?? 'none',
    checksNumbers = false,
    checksBytes = seeksHiddenWrites(),
    isRehearsal = false,
    reloads = isReloading(),
    refusesNewFields = false,
    sharesTimerArguments = false,
    markRefusal,
  }: Circumstances,
): Executed => {
  const { requests, language } = service;
  const { tag } = request;
  const args = language.argumentsOf(request);
  noteRequest(tag);
  freeze(args);
  freeze(state);
  try {
    const {
      apply,
      isRead,
      errors,
      trimResult,
      replyBytesMax = resultBytesMax,
    } = requests.get(tag) as RequestDefinition;
    const again = (view: unknown, given: Arguments): unknown => {
      const changes: Recorded = { timerChanges: [], events: [] };
      const result = apply(view, given, requestContext(service, tag, nowMs, caller, changes, sharesTimerArguments));
      // A read cannot change the state, so only its reply counts.
      return [isRead && Array.isArray(result) ? result[1] : result, changes];
    };
    // Each repetition of a call has another stand-in for the same state.
    const stored = stepMode().loan?.originalOf(state) ?? state;
    const call = [service, tag, stored, nowMs, caller, writeRule, checksBytes];
    const watchesBytes = (checksBytes || isRehearsal) && mayHoldBytes();
    if (watchesBytes && !hasLeftBytes(call, args, () => !writesBytes([state, args], again)))
      return { state, reply: failure(`${tag} ${inPlaceWords}`) };
    const seeksAll = reloads && checksBytes && mayHideWritesIndirectly();
    const rule = seeksAll ? 'lost' : writeRule;
    const seeksCaught = seeksAll || (checksBytes && mayCatchWrites());
    // The check of purity compares two calls. An extra run between them would hide a result that alternates, as that of
    // a global regular expression does, so it comes first.
    const makesNoWrite = (): boolean => hasNoWrite(call, args, () => !triesToWrite([state, args], again));
    const isSuspect = (rule !== 'none' || seeksCaught) && !(reloads && makesNoWrite());
    let recorded!: Recorded;
    const untrimmed = warmedUp(() => {
      recorded = { timerChanges: [], events: [] };
      return apply(state, args, requestContext(service, tag, nowMs, caller, recorded, sharesTimerArguments));
    }, isScreened);
    if (isRefusal(untrimmed))
      return { state, reply: checkedRefusal(tag, errors, markRefusal?.(untrimmed) ?? untrimmed) };
    const returned =
      trimResult === undefined || refusesNewFields ? untrimmed : withResultTrimmed(untrimmed, trimResult);
    const mistake = returnMistake(language, tag, returned);
    if (mistake !== undefined) return { state, reply: failure(mistake) };
    const [made, reply] = returned as readonly [unknown, unknown];
    const replyJson = jsonOf(reply);
    if (Buffer.byteLength(replyJson) > replyBytesMax)
      return {
        state,
        reply: failure(`the result of ${tag} is larger than ${replyBytesMax} bytes: return it in pages`),
      };
    // This comes first, because it bounds the size that shared parts have for the later checks.
    const next = reloads ? storedAfter(state, made, 'request') : made;
    const keepsRule = (): boolean => !breaksWriteRule(rule, tag, [state, args], again, seeksCaught);
    if (isSuspect && !hasPassed(call, args, keepsRule)) return { state, reply: ignoredWriteFailure(tag) };
    const unstorable = reloads ? undefined : storageMistake(state, next);
    if (unstorable !== undefined) return { state, reply: failure(`after ${tag}, ${unstorable}`) };
    const lostNumber = checksNumbers ? lostNumberMistake(tag, state, next) : undefined;
    if (lostNumber !== undefined) return { state, reply: failure(lostNumber) };
    const { timerChanges, events } = recorded;
    // The code may keep its context, and call it during a later request.
    const executed = { state: next, reply, replyJson, ...(events.length > 0 && { events: [...events] }) };
    if (timerChanges.length === 0) return executed;
    if (isRead) return { state, reply: failure(`the read ${tag} changed a timer: declare it with "apply"`) };
    return { ...executed, timerChanges: reloads ? storedTimerChanges(timerChanges) : timerChanges };
  } catch (thrown) {
    if (thrown instanceof OutsideRecording) throw thrown;
    if (thrown instanceof NotStorable) return { state, reply: failure(`after ${tag}, ${thrown.message}`) };
    if (isStackOverflow(thrown)) return { state, reply: overflowFailure(tag), thrown };
    const why = isWriteRefused(thrown) ? inPlaceWords : `threw ${thrownText(thrown)}${refusalAdvice}`;
    return { state, reply: failure(`${tag} ${why}`), thrown };
  }
};

/** Runs a call of the user's function `name` on `state`, and keeps its side effects from harming the process. */
export const isolated = (name: string, state: unknown, reloads: boolean, call: () => Executed): Executed => {
  // A trial and a sample run without `reloads`, and must not leave such a write behind either.
  const undoWrites = watchInheritedObjects();
  const executed = asUserCall(name, call);
  return undoWrites() && reloads ? { state, reply: failure(`${name} ${inheritedWriteWords}`) } : executed;
};

/**
 * Runs `call` on copies of the bytes in `state`, which must be in its stored form, and in the values that it passes to
 * `lend`. It must return a state in that form. If it changes a copy, the function `name` fails.
 */
export const onLentBytes = (
  name: string,
  state: unknown,
  call: (state: unknown, lend: <T>(value: T) => T) => Executed,
): Executed =>
  lending((loan) => {
    if (loan === undefined) return call(state, (value) => value);
    const executed = call(loan.lend(state), (value) => loan.lend(value));
    const { thrown } = executed;
    if (loan.showsWrite(thrown)) return { state, reply: failure(`${name} ${inPlaceWords}`), thrown };
    const next = loan.returned(executed.state);
    if (typeof next === 'object' && next !== null && isStoredState(state as object)) noteStoredState(next);
    // A claim may compare the reply with a part of the state by identity.
    return { ...executed, state: next, reply: loan.returned(executed.reply) };
  });

/**
 * Executes one request. A bug in the service fails only that request: an exception would stop every replica, and stop
 * it again when it replays its log. Throws a `RangeError` if the request is invalid.
 */
export const execute = (service: Definition, state: unknown, request: Request, given: Circumstances = {}): Executed => {
  const reloads = given.reloads ?? isReloading();
  const run = (own: unknown): Executed =>
    isolated(request.tag, own, reloads, () => executeOn(service, own, request, given));
  if (!reloads) return (given.checksBytes ?? seeksHiddenWrites()) ? withPlainBytes(state, run) : run(state);
  const before = given.isPart ? state : asReloaded(state, { initial: service.init });
  // If states are not frozen, `pureStep` finds writes by comparing the real one.
  const sharesBytes = given.isPart || given.sharesBytes || !isFreezing();
  const executed = sharesBytes ? run(before) : onLentBytes(request.tag, before, run);
  // An unchanged state keeps its identity, by which a leader recognizes a read.
  return before !== state && executed.state === before ? { ...executed, state } : executed;
};
