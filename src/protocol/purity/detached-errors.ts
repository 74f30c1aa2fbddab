/**
 * Keeps the asynchronous work that a service's code leaves behind from ending the process. A promise that nobody
 * awaits, or a callback of `setTimeout`, fails after its request has returned. It would do so on every replica, and
 * again in every replay of the WAL.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { framesOf, stackOf } from '../../spec/error-stack.js';

/** The function that has started the running code, and what `ownNextCalls` had last been given. */
const origin = new AsyncLocalStorage<{ readonly name: string; readonly owner: unknown } | undefined>();

let owner: unknown;

/** Marks the work that the following calls leave behind. */
export const ownNextCalls = (by: unknown): void => {
  owner = by;
};

/** The mark of the running code, if a user's call has started it. */
export const ownerOfRunningCode = (): unknown => origin.getStore()?.owner;

/**
 * Runs `work`, which calls the user's function `name`. It must start none of the node's own asynchronous work, whose
 * errors would count as the user's.
 */
export const asUserCall = <A>(name: string, work: () => A): A => origin.run({ name, owner }, work);

/** Returns the function that forgets a terminated call. Otherwise all that the node does later would belong to it. */
export const saveOrigin = (): (() => void) => {
  const saved = origin.getStore();
  return () => origin.enterWith(saved);
};

const warned = new Set<string>();

/** The exception's text is left out, because it may hold users' data. */
const warnOfError = (name: string, error: unknown): void => {
  if (warned.has(name)) return;
  warned.add(name);
  const [frame] = framesOf(stackOf(error)).filter((line) => !line.includes('node:'));
  process.emitWarning(
    `${name} started asynchronous work that failed${frame === undefined ? '' : ` ${frame.trim()}`}. Its result did not wait for that work. Remove async, promises and setTimeout from it`,
    'Warning',
    'IRONKEEL_ASYNC_ERROR',
  );
};

let isContaining = false;

/**
 * Throws if the running code is such work, and is about to end the process. `.catch(() => process.exit(1))` would end
 * the leader before its reply is committed, and then each successor that got the request.
 */
export const refuseDetachedExit = (): void => {
  if (!isContaining || origin.getStore() === undefined) return;
  const error = new Error('a service must not end the process');
  // The warning names the first frame, which should be the user's.
  Error.captureStackTrace(error, process.exit);
  throw error;
};

/** Runs the node's own `work`, also if a user's call is on the stack or has started the running code. */
export const outsideUserCall = <A>(work: () => A): A => origin.run(undefined, work);

/**
 * From now on, an uncaught error of such work only causes a warning. It wraps `process.emit`, because a listener would
 * also keep the errors of a program that embeds a node from ending that program.
 */
export const containDetachedErrors = (): void => {
  if (isContaining) return;
  isContaining = true;
  const emit = process.emit as (event: unknown, ...args: unknown[]) => boolean;
  Reflect.set(process, 'emit', (event: unknown, ...args: unknown[]): boolean => {
    const name = event === 'unhandledRejection' || event === 'uncaughtException' ? origin.getStore()?.name : undefined;
    if (name === undefined) return emit.call(process, event, ...args);
    warnOfError(name, args[0]);
    return true;
  });
};
