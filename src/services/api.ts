/** The types of a service: its requests and their sequential semantics. */
import type { Merged, InputOf as SchemaInput } from '../network/codec/fields.js';
import type { Schema } from '../network/codec/schema.js';
import type { EndPoint } from '../spec/endpoint.js';

/** The arguments and the result of each request, by its name. */
export type ServiceCalls = Readonly<Record<string, { readonly args: unknown; readonly result: unknown }>>;

/** The reply to a request that changed nothing, because the service refused it. */
export interface Refusal {
  readonly error: string;
  /** One of the request's `errors`. */
  readonly code?: string;
  /** The fields that `errors` declares for that code, if it declares any. */
  readonly details?: unknown;
}

/** The details of each error code of a request. */
type ErrorsOf<Call> = 'errors' extends keyof Call ? Exclude<Call['errors'], undefined> : unknown;

/** The error codes of all requests. */
export type CodeOf<Calls> = { [K in keyof Calls]: keyof ErrorsOf<Calls[K]> & string }[keyof Calls];

/** The details that come with `Code`. */
export type DetailsOf<Calls, Code> = {
  [K in keyof Calls]: ErrorsOf<Calls[K]>[Code & keyof ErrorsOf<Calls[K]>];
}[keyof Calls];

/** A request, as its name in `tag` and its arguments. */
export type RequestOf<Calls extends ServiceCalls> = {
  [K in keyof Calls & string]: Merged<{ tag: K } & Calls[K]['args']>;
}[keyof Calls & string];

/** The arguments that a caller gives, which may leave out the optional ones. */
export type InputOf<Call extends ServiceCalls[string]> =
  Call['args'] | ('input' extends keyof Call ? Exclude<Call['input'], Call['args'] | undefined> : never);

/** `RequestOf`, as a caller gives it. */
type GivenRequest<Calls extends ServiceCalls> = {
  [K in keyof Calls & string]: { readonly tag: K } & InputOf<Calls[K]>;
}[keyof Calls & string];

/** The reply to any request. */
export type ReplyOf<Calls extends ServiceCalls> = Calls[keyof Calls]['result'] | Refusal;

/** The messages between clients and a protocol. */
export type MessageOf<Calls extends ServiceCalls> =
  | {
      [K in keyof Calls & string]:
        | Merged<{ tag: K; seqno: number } & Calls[K]['args']>
        | { readonly tag: `${K}Reply`; readonly seqno: number; readonly result: Calls[K]['result'] };
    }[keyof Calls & string]
  | { readonly tag: 'refused'; readonly seqno: number; readonly error: string }
  | { readonly tag: 'redirect'; readonly seqno: number; readonly leader: EndPoint };

/** The third argument of a `read`. */
export interface ReadContext {
  /** The name of the client's credential. It is `null` without one, and in a timer. */
  readonly caller: string | null;
}

/** The third argument of an `apply`. `Events` is the type of the service's `events`. */
export interface RequestContext<Events = Readonly<Record<string, Schema<unknown>>>> extends ReadContext {
  /** Adds an event to the service's log, if the request succeeds. Throws if `value` does not fit the event's type. */
  emit<Name extends keyof Events & string>(name: Name, value: SchemaInput<Events[Name]>): void;
}

/**
 * What a `timed` request also finds in its third argument, and the second of `migrate`. Timers change only on success.
 */
export interface ServiceContext<R = Request> {
  /** The log's time, which is the same on every replica. It never goes back, and it is not a date. */
  readonly nowMs: number;
  /** Executes `request` once, at least `afterMs` from now. It replaces a pending timer that has the same key. */
  schedule(key: string, afterMs: number, request: R): void;
  /** Removes the pending timer with this key, if there is one. */
  cancel(key: string): void;
}

/** A service whose types are hidden. */
export interface AnyService {
  readonly kind: 'service';
  readonly name: string;
}

/** A service of which only the type of the state is known. */
export interface ServiceOver<State> extends AnyService {
  readonly init: State;
}

/** The result of `service`. `defineSystem`, `handlers`, `raft`, `primaryBackup` and `connect` take it. */
export interface ServiceApi<State = unknown, Calls extends ServiceCalls = ServiceCalls> extends AnyService {
  /** Never present. It carries the types of the requests. */
  readonly calls?: Calls;
  /** Never present. It carries the type of any reply. */
  readonly replies?: readonly ReplyOf<Calls>[];
  readonly init: State;
  /** The schema of a request, for messages that forward one. */
  readonly request: Schema<RequestOf<Calls>>;
  /** The schema of the messages between clients and a protocol, for `defineSystem`. */
  readonly messages: Schema<MessageOf<Calls>>;
  /**
   * Executes one request, and returns the next state and the reply. A request that fails leaves the state as it is.
   * A `timed` request gets the time of `context`, by default 0, and its timers are passed on to `context`.
   * So are the events of any request. The caller is that of `context`, by default `null`.
   */
  apply<R extends RequestOf<Calls> | GivenRequest<Calls>>(
    state: State,
    request: R,
    context?: Partial<ServiceContext & RequestContext>,
  ): readonly [State, Calls[R['tag']]['result'] | Refusal];
}

/** A request of a service whose types are hidden. */
export interface Request {
  readonly tag: string;
  readonly [argument: string]: unknown;
}

export const isService = (value: unknown): value is AnyService => (value as AnyService | undefined)?.kind === 'service';

export const isRefusal = (value: unknown): value is Refusal => {
  if (typeof (value as Refusal | undefined)?.error !== 'string') return false;
  const refusal = value as Refusal;
  const count = Object.keys(refusal).length;
  return count === 1 || (typeof refusal.code === 'string' && count === ('details' in refusal ? 3 : 2));
};
