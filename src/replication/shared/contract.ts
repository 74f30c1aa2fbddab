/**
 * What an application promises (`Application`), seen to at the cost of each request: replicas cannot agree on what
 * changes behind their backs. Host, protocol and spec have an application of their own each, held to it the same way.
 */
import { StopNode } from '../../host/host.js';
import { BytePool } from '../../network/codec/byte-pool.js';
import { MapValue } from '../../protocol/maps/map-value.js';
import { isPlainObject, UnsupportedValue, unsupported } from '../../protocol/values/kind.js';
import { equalBytes } from '../../spec/bytes.js';
import { E } from '../../spec/prelude.js';
import type { AnyApplication, Application, Applied, AppliedMany } from './application.js';

/** The application broke its contract; the message says how. An understudy would run it too. */
export class BrokenContract extends StopNode {
  override readonly name = 'BrokenContract';
}

/**
 * Freezes what of a state is new beside the one before it, so at the cost of what the application made itself. Throws
 * for what no check can look into, such as a native Map.
 */
const settle = (before: unknown, after: unknown): void => {
  if (typeof after === 'function') throw unsupported(after);
  if (after === before || typeof after !== 'object' || after === null || after instanceof Uint8Array) return;
  if (after instanceof MapValue) {
    const was = before instanceof MapValue ? before : undefined;
    for (const key of was === undefined ? after.keys() : after.diff(was)) {
      const part: unknown = after.get(key);
      if (!(part instanceof Uint8Array)) settle(was?.get(key), part);
    }
    return;
  }
  if (Object.isFrozen(after)) return;
  if (!Array.isArray(after) && !isPlainObject(after)) throw unsupported(after);
  Object.freeze(after);
  const was = typeof before === 'object' && before !== null ? (before as Readonly<Record<string, unknown>>) : {};
  for (const [name, part] of Object.entries(after)) settle(was[name], part);
};

/** Whether somebody wrote into what is frozen: there is no other way to tell these errors from others. */
const isWriteRefused = (error: unknown): boolean =>
  error instanceof TypeError && /not extensible|read only|Cannot (delete|redefine) property/.test(error.message);

const appliedIn = (value: unknown): Applied<unknown> => {
  if (typeof value !== 'object' || value === null || !('reply' in value && 'state' in value)) {
    const hint = value instanceof Promise ? '; it must not be asynchronous' : '';
    throw new BrokenContract(`apply did not return an object with state and reply${hint}`);
  }
  if (!(value.reply instanceof Uint8Array)) throw new BrokenContract('the reply is not a Uint8Array');
  return value as Applied<unknown>;
};

/** The last reply, as the application gave it, and as it was then. */
interface Given {
  readonly theirs: Uint8Array;
  readonly ours: Uint8Array;
}

/** What `applyMany` gave, in bytes of its own; whether it is right is for the judge to say. */
const manyIn = (applied: AppliedMany<unknown> | undefined, pool: BytePool): AppliedMany<unknown> => {
  if (!Array.isArray(applied?.replies) || !applied.replies.every((reply) => reply instanceof Uint8Array))
    throw new TypeError('applyMany did not return a state and an array of Uint8Array replies');
  return { state: applied.state, replies: applied.replies.map((reply) => pool.copy(reply)) };
};

/** What `apply` threw, as the breach of its contract that it is; else as it was. */
const breachIn = (error: unknown): unknown => {
  if (error instanceof UnsupportedValue) return new BrokenContract(`its state contains ${error.message}`);
  return isWriteRefused(error)
    ? new BrokenContract(`it modified its state in place (${(error as Error).message})`)
    : error;
};

/** `application`, whose `apply` throws `BrokenContract` where it breaks its contract. */
export const heldToContract = <A>(application: Application<A>): AnyApplication => {
  const requests = new BytePool();
  const replies = new BytePool();
  let given: Given | undefined;
  settle(undefined, application.initial);
  const apply = (state: unknown, request: Uint8Array, timeMs: number): Applied<unknown> => {
    const own = requests.copy(request);
    const applied = appliedIn(application.apply(state as A, own, timeMs));
    if (!equalBytes(own, request)) throw new BrokenContract('it modified the bytes of the request');
    if (given !== undefined && !equalBytes(given.theirs, given.ours))
      throw new BrokenContract('it modified the bytes of a reply that it had already returned');
    const { reply: theirs } = applied;
    given = { theirs, ours: replies.copy(theirs) };
    settle(state, applied.state);
    return { state: applied.state, reply: given.ours, timeless: applied.timeless ?? application.apply.length <= 2 };
  };
  let hasAppliedMany = false;
  const applyMany = (state: unknown, operations: readonly Uint8Array[], timeMs: number): AppliedMany<unknown> => {
    hasAppliedMany = true;
    const own = operations.map((operation) => requests.copy(operation));
    const applied = manyIn(application.applyMany?.(state as A, own, timeMs), replies);
    settle(state, applied.state);
    return applied;
  };
  // A module that spreads a built-in application may have another state than the one that these hooks expect.
  const { upgraded: _upgraded, expiry: _expiry, quota: _quota, ...fields } = application as AnyApplication;
  return {
    ...fields,
    takesTime: application.apply.length > 2,
    ...(application.applyMany && { applyMany }),
    apply: (state, request, timeMs) => {
      try {
        return apply(state, request, timeMs);
      } catch (error) {
        const breach = breachIn(error);
        // It may be the doing of `applyMany`, which only hosts run. If not, the understudy meets it too, and stops.
        throw hasAppliedMany && breach instanceof BrokenContract ? new Error(breach.message) : breach;
      }
    },
    join: (state, bytes) => {
      const joined = application.join(state as A, bytes);
      if (E.isRight(joined)) settle(state, joined.right);
      return joined;
    },
  };
};
