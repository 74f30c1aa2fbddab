/**
 * Keeps the asynchronous work that a service's code leaves behind from ending the process. A promise that nobody
 * awaits, or a callback of `setTimeout`, fails after its request has returned. It would do so on every replica, and
 * again in every replay of the WAL.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { framesOf, stackOf } from '../../spec/error-stack.js';

/** The name of the call that has started the running code. */
const origin = new AsyncLocalStorage<string | undefined>();

/**
 * Runs `work`, which calls the user's function `name`. It must start none of the node's own asynchronous work, whose
 * errors would count as the user's.
 */
export const asUserCall = <A>(name: string, work: () => A): A => origin.run(name, work);

/** Returns the function that forgets a terminated call. Otherwise all that the node does later would belong to it. */
export const saveOrigin = (): (() => void) => {
  const name = origin.getStore();
  return () => origin.enterWith(name);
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
 * From now on, an uncaught error of such work only causes a warning. It wraps `process.emit`, because a listener would
 * also keep the errors of a program that embeds a node from ending that program.
 */
export const containDetachedErrors = (): void => {
  if (isContaining) return;
  isContaining = true;
  const emit = process.emit as (event: unknown, ...args: unknown[]) => boolean;
  Reflect.set(process, 'emit', (event: unknown, ...args: unknown[]): boolean => {
    const name = event === 'unhandledRejection' || event === 'uncaughtException' ? origin.getStore() : undefined;
    if (name === undefined) return emit.call(process, event, ...args);
    warnOfError(name, args[0]);
    return true;
  });
};
