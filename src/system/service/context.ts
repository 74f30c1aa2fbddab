/** The context of a timed request or a migration: the log's time, and the changes that it makes to timers. */
import { showValue } from '../../refinement/values/index.js';
import type { Request, ServiceContext } from './api.js';
import type { Definition } from './definition.js';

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
export const timerRequest = ({ language, requests }: Definition, request: Request): Request => {
  if (typeof request?.tag !== 'string')
    throw new RangeError(`a timer needs a request such as { tag: 'release', id }, not ${showValue(request)}`);
  if (requests.get(request.tag)?.isRead)
    throw new RangeError(`a timer cannot execute the read "${request.tag}": schedule a request that has "apply"`);
  return { tag: request.tag, ...language.argumentsOf(request) };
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
