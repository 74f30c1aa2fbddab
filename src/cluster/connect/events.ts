/** A service's events, through a connection (docs/http.md). */
import { badArgument } from '../../client/failure.js';
import type { ConsumeOptions, Handler } from '../../replication/client/consumer-worker.js';
import type { EventFeed } from '../../replication/client/event-feed.js';
import type { ServiceError, ServiceEvent } from '../../replication/client/service-client.js';
import { E } from '../../spec/prelude.js';
import { CallError } from './call-error.js';
import type { Connection } from './connection.js';

/** Opens a connection's feed. It throws a `CallError` if the key may not act as `consumer`. */
export type OpenFeed = (consumer: string | undefined) => Promise<EventFeed>;

export const feedKey = Symbol.for('ironkeel.events');

/** The options of `readEvents`. */
export interface ReadEventsOptions {
  /** The ID of the last event that the caller has. With 0, the default, it starts at the oldest that is kept. */
  readonly after?: number | undefined;
  /** Whether to wait for new events, instead of ending at the last one. */
  readonly follow?: boolean | undefined;
  /** Ends the iteration, without an error. */
  readonly signal?: AbortSignal | undefined;
}

/** The position of a consumer. */
export interface Cursor {
  /** The ID of the last event that it has passed. */
  readonly cursor: number;
  readonly lastId: number;
  /** The number of events after the cursor. */
  readonly lag: number;
}

const feedOf = (connection: Connection, consumer?: string): Promise<EventFeed> => {
  const open = (connection as { readonly [feedKey]?: OpenFeed } | undefined)?.[feedKey];
  if (open === undefined) throw new TypeError('The first argument must be the result of await connect(...).');
  return open(consumer);
};

export const orThrow = <A>(result: E.Either<ServiceError, A>): A => {
  if (E.isLeft(result)) throw new CallError(result.left);
  return result.right;
};

const assertOptions = (options: object, names: readonly string[]): void => {
  const unknown = Object.keys(options).find((name) => !names.includes(name));
  if (unknown !== undefined || options instanceof AbortSignal || typeof options !== 'object')
    throw new TypeError(`There is no option "${unknown ?? options}": use { ${names.join(', ')} }.`);
};

const named = (consumer: unknown): string => {
  if (typeof consumer === 'string') return consumer;
  throw new CallError(badArgument("the second argument must be a consumer's name"));
};

/**
 * Yields the events after an ID, in order and without a gap. It throws a `CallError` with the tag `EventsGone` if some
 * of them are no longer kept. It moves no cursor, so nothing is kept for it.
 */
export async function* readEvents<Event extends ServiceEvent = ServiceEvent>(
  connection: Connection,
  options: ReadEventsOptions = {},
): AsyncGenerator<Event, void> {
  assertOptions(options, ['after', 'follow', 'signal']);
  yield* eventsOf(await feedOf(connection), options) as AsyncGenerator<Event, void>;
}

export async function* eventsOf(feed: EventFeed, options: ReadEventsOptions): AsyncGenerator<ServiceEvent, void> {
  const { after = 0, follow = false, signal } = options;
  let endId: number | undefined;
  for await (const result of feed.follow(after === 0 ? null : after, signal)) {
    if (follow && E.isLeft(result) && result.left.tag === 'Closed') return;
    const { events, next, lastId } = orThrow(result);
    for (const event of events) if (signal?.aborted !== true) yield event;
    endId ??= lastId;
    if (!follow && next >= endId) return;
  }
}

/** The last event that a consumer has passed. */
export const readCursor = async (connection: Connection, consumer: string): Promise<Cursor> =>
  orThrow(await (await feedOf(connection, named(consumer))).client.cursor(consumer));

/** Moves a consumer's cursor forward to the event `id`. An earlier ID leaves it as it is. */
export const moveCursor = async (connection: Connection, consumer: string, id: number): Promise<Cursor> =>
  orThrow(await (await feedOf(connection, named(consumer))).client.moveCursor(consumer, id));

const leaseMsMin = 1000;

/**
 * Calls `handler` for each event after the consumer's cursor: in order, at least once, and again with backoff if it
 * throws. Of all processes that consume under this name, one is active. It resolves when `signal` aborts or the
 * connection closes, and throws a `CallError` if the consumer does not exist or the key is refused.
 */
export const consume = async <Event extends ServiceEvent = ServiceEvent>(
  connection: Connection,
  consumer: string,
  handler: Handler<Event>,
  options: ConsumeOptions<Event> = {},
): Promise<void> => {
  assertOptions(options, ['signal', 'leaseMs', 'onDeadLetter', 'attemptsMax', 'onError']);
  const { leaseMsMax } = await import('../../replication/shared/service-operations.js');
  const { leaseMs = leaseMsMin, attemptsMax, onDeadLetter } = options;
  if (typeof handler !== 'function') throw new TypeError('The third argument of consume must be a function.');
  if (!Number.isInteger(leaseMs) || leaseMs < leaseMsMin || leaseMs > leaseMsMax)
    throw new TypeError(`leaseMs is ${leaseMs}, but must be a whole number from ${leaseMsMin} to ${leaseMsMax}.`);
  if (attemptsMax !== undefined && !(Number.isInteger(attemptsMax) && attemptsMax >= 1 && onDeadLetter))
    throw new TypeError(
      'attemptsMax must be a positive whole number, and needs onDeadLetter: no event is dropped silently.',
    );
  const feed = await feedOf(connection, named(consumer));
  const { ConsumerWorker } = await import('../../replication/client/consumer-worker.js');
  const error = await new ConsumerWorker(feed, consumer, handler as Handler, options as ConsumeOptions).run();
  if (error !== undefined && error.tag !== 'Closed') throw new CallError(error);
};
