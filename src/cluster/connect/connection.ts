/** The options and the result of `connect`. */

import type { System } from '../../define/define-system.js';
import type { AnyService, InputOf, ServiceCalls } from '../../services/api.js';
import type { E } from '../../spec/prelude.js';
import type { CallError } from './call-error.js';

/** The settings of calls. */
export interface CallSettings {
  /** How long a call retries. The default is that of `ironkeel client`: 5 or 10 seconds for most operations. */
  readonly timeoutMs?: number | undefined;
  /** Whether a store's keys and values are always returned as bytes. By default, valid UTF-8 becomes a string. */
  readonly bytes?: boolean | undefined;
}

/** The argument of `with`. */
export interface CallOptions extends CallSettings {
  /** Makes a write of a service execute once, however often it is sent. Use a new key for each write. */
  readonly idempotencyKey?: string | undefined;
}

/** The options of `connect`. */
export interface ConnectOptions extends CallSettings {
  /** The cluster's service, which gives the connection a typed method for each request. */
  readonly api?: AnyService | null | undefined;
  /** The file of this client's secret key, for a cluster that accepts only listed clients. */
  readonly keyFile?: string | undefined;
  /** The cluster's system, if the program has imported it. The configuration's module is then not loaded. */
  readonly system?: System | undefined;
}

/** An argument of a call. Arrays, plain objects and `null` are sent as JSON. */
export type CallArgument = string | number | bigint | boolean | Uint8Array | object | null;

/** A client of one cluster. Calls may overlap, and then execute in any order. */
export interface Connection {
  /** The operations that the cluster offers, each with the names of its arguments. */
  readonly operations: Readonly<Record<string, readonly string[]>>;
  /** Runs an operation of `ironkeel client`, and returns its result. `R` is not checked. Throws a `CallError`. */
  call<R = unknown>(operation: string, ...args: readonly CallArgument[]): Promise<R>;
  /** Like `call`, but returns the error instead of throwing it. */
  tryCall<R = unknown>(operation: string, ...args: readonly CallArgument[]): Promise<E.Either<CallError, R>>;
  /** The same connection with other settings. Closing either closes both. */
  with(settings: CallOptions): this;
  /** Fails the calls in flight and closes the sockets, so that the process can exit. May be called again. */
  close(): Promise<void>;
}

type InternalIn<Calls> = { [Name in keyof Calls]: 'internal' extends keyof Calls[Name] ? Name : never }[keyof Calls];

/** A method for each request of a service. A request with the name of a member of `Connection` needs `call`. */
export type ServiceMethods<Calls extends ServiceCalls> = {
  readonly [Name in Exclude<keyof Calls, keyof Connection | InternalIn<Calls>>]: (
    ...args: keyof Calls[Name]['args'] extends never
      ? [args?: Record<string, never>]
      : [args: InputOf<Calls[Name]>] | (Record<never, never> extends InputOf<Calls[Name]> ? [] : never)
  ) => Promise<Calls[Name]['result']>;
};

/** The module that opens connections. */
export interface Opener {
  open(path: string, options: ConnectOptions): Promise<Connection>;
}
