/** The context of a request or a migration: its caller and time, and the events and timers that it records. */
import { plainCopy } from '../network/codec/conversion.js';
import { storedForm } from '../protocol/purity/stored-form.js';
import { showValue } from '../refinement/values/index.js';
import { E } from '../spec/prelude.js';
import type { Request, RequestContext, ServiceContext } from './api.js';
import { checkedEvent, type EmittedEvent } from './events.js';
import type { Language } from './language.js';
import type { FieldType } from './shape.js';

/** The parts of a service's definition that a context depends on. */
interface Definition {
  readonly version: number;
  readonly language: Language;
  readonly requests: ReadonlyMap<string, { readonly isRead: boolean; readonly isTimed: boolean }>;
  readonly events?: ReadonlyMap<string, FieldType>;
}

export const keyLengthMax = 1024;

/** About 100 years. */
export const delayMsMax = 3_200_000_000_000;

/** A call of `schedule` or, without `timer`, of `cancel`. */
export interface TimerChange {
  readonly key: string;
  readonly timer?: { readonly afterMs: number; readonly request: Request };
}

const checkedKey = (key: unknown): string => {
  if (typeof key === 'string' && key.length <= keyLengthMax) return key;
  throw new RangeError(`a timer's key must be text of at most ${keyLengthMax} characters, not ${showValue(key)}`);
};

/** `request` with exactly its declared arguments. Throws a `RangeError` unless a timer of `service` can execute it. */
const timerRequest = ({ language, requests }: Definition, request: Request): Request => {
  if (typeof request?.tag !== 'string')
    throw new RangeError(`a timer needs a request such as { tag: 'release', id }, not ${showValue(request)}`);
  if (requests.get(request.tag)?.isRead)
    throw new RangeError(`a timer cannot execute the read "${request.tag}": schedule a request that has "apply"`);
  return { tag: request.tag, ...language.argumentsOf(request) };
};

/** Why a new version cannot take over a pending timer, which must keep its meaning like the call of an old client. */
export const pendingTimerMistake = (
  service: Definition,
  { key, request }: { readonly key: string; readonly request: Request },
): string | undefined => {
  const kept = E.tryCatch(
    () => timerRequest(service, request),
    (error) => (error as Error).message,
  );
  const lost = Object.keys(request).find((name) => E.isLeft(kept) || !Object.hasOwn(kept.right, name));
  if (lost === undefined) return undefined;
  const why = E.isLeft(kept) ? kept.left : `${request.tag} has no argument "${lost}"`;
  return `version ${service.version} cannot execute the pending timer ${JSON.stringify(key)} (${why}): keep its request until it has fired, or cancel it in migrate`;
};

/**
 * A context that validates each call and appends it to `changes`. The caller applies them if the request succeeds. A
 * timer gets a copy of its arguments, because the code could make them invalid after their check.
 */
export const recordingContext = (
  service: Definition,
  nowMs: number,
  changes: TimerChange[],
  sharesTimerArguments = false,
): ServiceContext => ({
  nowMs,
  schedule: (key, afterMs, given) => {
    if (typeof afterMs !== 'number' || !(Math.abs(afterMs) <= delayMsMax))
      throw new RangeError(`a timer's delay must be at most ${delayMsMax} ms, not ${showValue(afterMs)}`);
    const checked = timerRequest(service, given);
    const request = sharesTimerArguments ? checked : (plainCopy(checked) as Request);
    changes.push({ key: checkedKey(key), timer: { afterMs: Math.max(0, Math.ceil(afterMs)), request } });
  },
  cancel: (key) => void changes.push({ key: checkedKey(key) }),
});

/** What a request has asked of its context. The caller applies it if the request succeeds. */
export interface Recorded {
  readonly timerChanges: TimerChange[];
  readonly events: EmittedEvent[];
}

const notTimed = {
  get: (): never => {
    throw new TypeError('only a request with "timed: true" can use nowMs, schedule and cancel');
  },
};

/** Modules load without a type check, and a time of `undefined` would silently become NaN. */
const untimed: object = Object.create(Object.prototype, { nowMs: notTimed, schedule: notTimed, cancel: notTimed });

/** The third argument of the request `tag`. It validates each call, and appends it to `recorded`. */
export const requestContext = (
  service: Definition,
  tag: string,
  nowMs: number,
  caller: string | null,
  recorded: Recorded,
  sharesTimerArguments = false,
): RequestContext & ServiceContext => {
  const { isRead, isTimed } = service.requests.get(tag) ?? {};
  const context = isTimed
    ? recordingContext(service, nowMs, recorded.timerChanges, sharesTimerArguments)
    : Object.create(untimed);
  context.caller = caller;
  context.emit = (name: string, value: unknown): void => {
    if (isRead) throw new TypeError('a read cannot emit an event: declare the request with "apply"');
    recorded.events.push(checkedEvent(service.events, name, value));
  };
  return context;
};

/** `changes`, whose requests share nothing with the state or the module. Throws a `NotStorable`. */
export const storedTimerChanges = (changes: readonly TimerChange[]): readonly TimerChange[] =>
  storedForm(undefined, { timers: changes }, 'request').timers;
