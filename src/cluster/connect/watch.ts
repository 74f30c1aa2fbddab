/** `watch`: the changing result of a service's read (docs/client-library.md). */
import type { Connection } from './connection.js';

/** The options of `watch`. */
export interface WatchOptions {
  /** Ends the iteration, without an error. */
  readonly signal?: AbortSignal | undefined;
}

/** How a connection starts a watch. */
export type StartWatch = (read: string, args: unknown, options: WatchOptions) => AsyncIterableIterator<unknown>;

/** A symbol, because a request may be called `watch`. */
export const watchKey = Symbol.for('ironkeel.watch');

type RequestsOf<C> = Exclude<keyof C, keyof Connection> & string;

/** A connection without `api` has no methods, and takes any name. */
type NameIn<C> = [RequestsOf<C>] extends [never] ? string : RequestsOf<C>;

type MethodOf<C, Name> = Name extends RequestsOf<C> ? C[Name] : (args?: object) => Promise<unknown>;
type ArgumentsOf<Method> = Method extends (...args: infer Args) => unknown ? Args : never;
type ResultOf<Method> = Method extends (...args: never) => Promise<infer Result> ? Result : never;

/**
 * Yields the result of a read, and then each new one, without polling. It may skip values, but never goes back to an
 * older state. It ends when the loop is left, `signal` aborts or the connection closes. The iteration throws a
 * `CallError` if the first read fails, or the service refuses a read.
 */
export const watch = <C extends Connection, Name extends NameIn<C>>(
  client: C,
  read: Name,
  ...rest: [...ArgumentsOf<MethodOf<C, Name>>, options?: WatchOptions]
): AsyncIterableIterator<ResultOf<MethodOf<C, Name>>> => {
  const [args, options = {}] = rest as readonly unknown[] as readonly [unknown?, WatchOptions?];
  const start = (client as { readonly [watchKey]?: StartWatch } | undefined)?.[watchKey];
  if (start === undefined) throw new TypeError('The first argument of watch must be the result of await connect(...).');
  if (options instanceof AbortSignal || Object.keys(options).some((name) => name !== 'signal'))
    throw new TypeError('The last argument of watch holds options: write { signal }.');
  return start(read, args, options) as AsyncIterableIterator<never>;
};
