/** Loads for clients that return promises: the simple way to benchmark a system. */

import type { RequestFailure } from '../../define/tools/answer.js';
import type { LoadSettings, MeasuredLoad } from '../../define/tools/bench.js';
import { E } from '../../spec/prelude.js';
import type { LoopPort } from './load-clients.js';
import { startLoad } from './store-load.js';
import type { Ending } from './tally.js';

/** One request of a load. */
export interface LoadRequest {
  /** The index of the client, from 0. */
  readonly client: number;
  /** The number of requests that this client made before. */
  readonly sequence: number;
  readonly timeoutMs: number;
}

/** How a load opens its clients and makes requests. */
export interface RequestLoad<C> {
  /** Opens one client. `Left`: the reason, as one sentence. */
  open(): Promise<E.Either<string, C>>;
  /** Makes one request. A `Left` or an exception counts as an error. */
  request(client: C, request: LoadRequest): Promise<E.Either<RequestFailure, unknown>>;
}

/** Makes a request with a client. */
export type Asked<C> = (client: C, timeoutMs: number) => Promise<E.Either<RequestFailure, unknown>>;

/** Whether a request got a reply. */
export const isReply = ({ tag }: Ending): boolean => tag === 'reply';

const failed = ({ tag, known = 'unknown' }: Pick<RequestFailure, 'tag' | 'known'>): Ending => ({
  tag: 'failed',
  error: { tag, known },
});

/** Adapts a client with promises to the callbacks of a load. */
export const portOf = <C extends { close(): Promise<void> }>(client: C): LoopPort<Asked<C>, Ending> => {
  let settled: (id: number, ending: Ending) => void = () => undefined;
  let lastId = 0;
  const endingOf = async (asked: Asked<C>, timeoutMs: number): Promise<Ending> => {
    try {
      const reply = await asked(client, timeoutMs);
      return E.isLeft(reply) ? failed(reply.left) : { tag: 'reply' };
    } catch (error) {
      return failed({ tag: String(error) });
    }
  };
  return {
    request: (asked, timeoutMs) => {
      const id = ++lastId;
      // A request that ends without I/O would otherwise keep a closed loop in microtasks, and no timer would fire.
      void endingOf(asked, timeoutMs).then((ending) => setImmediate(() => settled(id, ending)));
      return id;
    },
    onSettled: (callback) => {
      settled = callback;
    },
    onTime: () => undefined,
    another: () => {
      throw new Error('clients with promises cannot share a socket: remove --sockets from the flags of the benchmark');
    },
    close: () => client.close(),
  };
};

/** Opens the clients and starts the closed or open loop that `settings` describe. */
export const startRequests = <C extends { close(): Promise<void> }>(
  settings: LoadSettings,
  { open, request }: RequestLoad<C>,
): Promise<MeasuredLoad> =>
  startLoad<Asked<C>, Ending>(settings, {
    openPort: async () => E.map(portOf<C>)(await open()),
    operation: (client, sequence) => ({
      asked: (opened, timeoutMs) => request(opened, { client, sequence, timeoutMs }),
      accept: isReply,
    }),
  });
