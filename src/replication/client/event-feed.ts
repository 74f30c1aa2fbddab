/** Follows a service's events without polling. All readers of a feed share one watch, and their equal reads. */
import { textOf } from '../../services/machine.js';
import type { WatchClient } from '../../services/watch/watch-client.js';
import { E } from '../../spec/prelude.js';
import { encodeOperation } from '../shared/service-operations.js';
import { type EventPage, ServiceClient, type ServiceError } from './service-client.js';
import type { Requester } from './typed.js';

/** A `WatchPort` fits. */
export interface FeedParts {
  readonly reader: Requester;
  readonly watches: Pick<WatchClient, 'add'>;
  /** Whether a replica refuses this client's key, as it does after its revocation. */
  isRefused(): boolean;
}

export const keyRefused: ServiceError = {
  tag: 'Failed',
  known: 'not executed',
  message: "the nodes no longer accept this program's key: connect again with a key that their configuration lists",
};

/** Whether the same call may succeed later. */
export const isPassing = ({ tag }: ServiceError): boolean =>
  ['Timeout', 'SessionExpired', 'NoRoom', 'ReplyGone', 'ReplyTooLarge'].includes(tag);

/** Reads at the same time share a message, and their pages must fit into its reply. */
const readsMax = 8;

/** If the leader has no room for the watch, readers ask at this period. */
const pollMs = 1000;

const lastEventRequest = encodeOperation({ tag: 'lastEvent' });

type PageResult = E.Either<ServiceError, EventPage>;

/** Ask for one page at a time, and call `return` unless the pages have ended. */
export interface Pages extends AsyncIterableIterator<PageResult, undefined> {
  return(): Promise<IteratorReturnResult<undefined>>;
}

interface Follower {
  next: number | null;
  readonly signal: AbortSignal | undefined;
  /** Of its last read: the count of reports at its start, and the last ID in its reply. */
  last: { readonly changes: number; readonly lastId: number } | undefined;
}

export class EventFeed {
  readonly client: ServiceClient;
  readonly #parts: FeedParts;
  readonly #reads = new Map<number | null, Promise<PageResult | undefined>>();
  /** The most recent reads. A new one waits for the oldest. */
  readonly #turns: Promise<unknown>[] = [];
  readonly #waiting = new Set<() => void>();
  readonly #closed = new AbortController();
  #followers = 0;
  #stopWatching: (() => void) | undefined;
  /** Counts the reports of the watch. */
  #changes = 0;
  #lastId = 0;

  constructor(parts: FeedParts) {
    this.#parts = parts;
    this.client = new ServiceClient(parts.reader);
  }

  /**
   * Yields the pages after the ID `after`, or with null from the oldest event that is kept, as their events commit. The
   * first result comes at once: it may be an empty page, or any error. After that it retries through failovers. It
   * reads only when its caller asks for more, and ends after an error or when `signal` aborts.
   */
  follow(after: number | null, signal?: AbortSignal): Pages {
    // Not a generator: its suspended frame would keep the last page, which adds up over thousands of idle streams.
    const follower: Follower = { next: after, signal, last: undefined };
    let isEnded = false;
    if (this.#followers++ === 0) this.#watch();
    const end = async (): Promise<IteratorReturnResult<undefined>> => {
      if (!isEnded && --this.#followers === 0) this.#stopWatching?.();
      isEnded = true;
      return { done: true, value: undefined };
    };
    const pages: Pages = {
      next: async () => {
        const page = isEnded ? undefined : await this.#nextPage(follower);
        if (page === undefined) return end();
        if (E.isLeft(page)) await end();
        return { done: false, value: page };
      },
      return: end,
      [Symbol.asyncIterator]: () => pages,
    };
    return pages;
  }

  isRefused(): boolean {
    return this.#parts.isRefused();
  }

  /** Call it after the socket has closed. Every follower then ends with the error `Closed`. */
  close(): void {
    this.#closed.abort();
    this.#wake();
  }

  /** Aborts at `close`. */
  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  readonly #wake = (): void => {
    this.#changes++;
    for (const resolve of [...this.#waiting]) resolve();
  };

  /** `undefined` once the follower's signal has aborted. */
  async #nextPage(follower: Follower): Promise<PageResult | undefined> {
    const { signal } = follower;
    for (;;) {
      const { next, last } = follower;
      if (last?.changes === this.#changes && (next ?? 0) >= Math.max(last.lastId, this.#lastId))
        await this.#change(signal);
      if (signal?.aborted) return undefined;
      const changes = this.#changes;
      // A shared read may have begun before the first call, and lack an event that the caller already knows of.
      const page = await (last === undefined ? this.#inTurn(next, signal) : this.#shared(next));
      if (page === undefined || signal?.aborted) return undefined;
      if (E.isLeft(page)) {
        if (this.#parts.isRefused()) return E.left(keyRefused);
        if (last === undefined || !isPassing(page.left)) return page;
        continue;
      }
      follower.next = page.right.next;
      follower.last = { changes, lastId: page.right.lastId };
      if (last === undefined || page.right.events.length > 0) return page;
    }
  }

  #watch(): void {
    const { watches, reader, isRefused } = this.#parts;
    let poll: NodeJS.Timeout | undefined;
    const cancel = watches.add({
      request: lastEventRequest,
      read: (done) =>
        void reader.request(lastEventRequest, { reads: true }).then((reply) => {
          if (E.isLeft(reply) && isRefused()) this.#wake();
          done(E.isRight(reply) ? reply.right : undefined);
        }),
      onReply: (reply) => {
        this.#lastId = Number(textOf(reply)) || 0;
        this.#wake();
      },
      onFull: () => {
        poll ??= setInterval(this.#wake, pollMs);
      },
    });
    this.#stopWatching = () => {
      clearInterval(poll);
      this.#lastId = 0;
      cancel();
    };
  }

  #change(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        this.#waiting.delete(end);
        signal?.removeEventListener('abort', end);
        resolve();
      };
      this.#waiting.add(end);
      signal?.addEventListener('abort', end);
      if (signal?.aborted) end();
    });
  }

  #shared(after: number | null): Promise<PageResult | undefined> {
    return this.#reads.getOrInsertComputed(after, () => this.#inTurn(after).finally(() => this.#reads.delete(after)));
  }

  /** Skips the read if `signal` has aborted meanwhile, so that abandoned followers cannot lengthen the queue. */
  #inTurn(after: number | null, signal?: AbortSignal): Promise<PageResult | undefined> {
    const turn = this.#turns.length < readsMax ? undefined : this.#turns.shift();
    const page = Promise.resolve(turn).then(() => (signal?.aborted ? undefined : this.client.events(after)));
    this.#turns.push(page.then(() => undefined));
    return page;
  }
}
