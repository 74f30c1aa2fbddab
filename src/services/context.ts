/** The context of a timed request or a migration: the log's time, and the changes that it makes to timers. */
import { storedForm } from '../protocol/purity/stored-form.js';
import { showValue } from '../refinement/values/index.js';
import { E } from '../spec/prelude.js';
import type { Request, ServiceContext } from './api.js';
import type { Language } from './language.js';

/** The parts of a service's definition that timers depend on. */
interface Definition {
  readonly version: number;
  readonly language: Language;
  readonly requests: ReadonlyMap<string, { readonly isRead: boolean }>;
}

const keyLengthMax = 1024;

/** About 100 years. */
const delayMsMax = 3_200_000_000_000;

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

/** A context that validates each call and appends it to `changes`. The caller applies them if the request succeeds. */
export const recordingContext = (service: Definition, nowMs: number, changes: TimerChange[]): ServiceContext => ({
  nowMs,
  schedule: (key, afterMs, request) => {
    if (typeof afterMs !== 'number' || !(Math.abs(afterMs) <= delayMsMax))
      throw new RangeError(`a timer's delay must be at most ${delayMsMax} ms, not ${showValue(afterMs)}`);
    const timer = { afterMs: Math.max(0, Math.ceil(afterMs)), request: timerRequest(service, request) };
    changes.push({ key: checkedKey(key), timer });
  },
  cancel: (key) => void changes.push({ key: checkedKey(key) }),
});

/** `changes`, whose requests share nothing with the state or the module. Throws a `NotStorable`. */
export const storedTimerChanges = (changes: readonly TimerChange[]): readonly TimerChange[] =>
  storedForm(undefined, { timers: changes }, 'request').timers;
