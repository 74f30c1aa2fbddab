/** Concurrent requests to a system without sessions. Its nodes allow one request at a time from each client address. */
import type { Result } from '../../checks/linearizability/index.js';
import { AskingClient } from '../../client/asking-client.js';
import { badArgument, closedError } from '../../client/failure.js';
import { type ClientParts, liveFirst } from '../../define/clients/asked-system.js';
import type { RequestFailure } from '../../define/tools/answer.js';
import type { Codec } from '../../network/codec/codec.js';
import { type ClusterConfig, clientSocketFor } from '../../operations/config/cluster-file.js';
import { E } from '../../spec/prelude.js';

/** Nodes remember each address's last reply, so the number is bounded. Further requests wait behind these. */
const socketsMax = 64;

interface PooledClient {
  readonly opening: Promise<E.Either<string, AskingClient<string, Result>>>;
  requests: number;
}

const closeAll = async (clients: readonly PooledClient[]): Promise<void> => {
  const opened = await Promise.all(clients.map(({ opening }) => opening));
  await Promise.all(opened.filter(E.isRight).map(({ right }) => right.close()));
};

/** Opens a socket whenever all others are busy. Requests that never overlap all come from the first one. */
export class AskingPool<M> {
  readonly #config: ClusterConfig;
  readonly #codec: Codec<M>;
  readonly #parts: ClientParts<M>;
  readonly #clients = new Set<PooledClient>();
  /** Clients that take no more requests, and close after their last one. */
  readonly #retired = new Set<PooledClient>();
  /** Shared by the clients that open while it is pending. */
  #survey: Promise<ClientParts<M>> | undefined;
  #isClosed = false;

  constructor(config: ClusterConfig, codec: Codec<M>, parts: ClientParts<M>) {
    this.#config = config;
    this.#codec = codec;
    this.#parts = parts;
  }

  /** Sends the request, such as `put a 1`, until it is answered or `timeoutMs` have passed. */
  async ask(request: string, timeoutMs: number): Promise<E.Either<RequestFailure, Result>> {
    if (this.#isClosed) return E.left(closedError(false));
    try {
      this.#codec.encode(this.#parts.request(request, 0));
    } catch (error) {
      return E.left(badArgument(error instanceof Error ? error.message : String(error)));
    }
    const client = this.#leastBusy();
    client.requests++;
    const opened = await client.opening;
    if (E.isLeft(opened)) {
      this.#clients.delete(client);
      return E.left({ tag: 'NoSocket', known: 'not executed', message: opened.left });
    }
    const reply = await opened.right.ask(request, timeoutMs);
    client.requests--;
    // A pinned request cannot leave a node that has stopped. Without new clients, each socket would lose one there.
    if (E.isLeft(reply) && this.#clients.has(client) && this.#parts.isPinned?.(request)) {
      for (const other of this.#clients) this.#retired.add(other);
      this.#clients.clear();
    }
    await closeAll([...this.#retired].filter((other) => other.requests === 0 && this.#retired.delete(other)));
    return reply;
  }

  /** Fails the requests in flight, and closes the sockets. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await closeAll([...this.#clients, ...this.#retired]);
  }

  #leastBusy(): PooledClient {
    let best: PooledClient | undefined;
    for (const client of this.#clients) if (best === undefined || client.requests < best.requests) best = client;
    if (best !== undefined && (best.requests === 0 || this.#clients.size >= socketsMax)) return best;
    const added = { opening: this.#open(), requests: 0 };
    this.#clients.add(added);
    return added;
  }

  async #open(): PooledClient['opening'] {
    const config = this.#config;
    this.#survey ??= liveFirst(config, this.#parts);
    const parts = await this.#survey;
    this.#survey = undefined;
    return AskingClient.open(config.wireName ?? config.system, this.#codec, parts, clientSocketFor(config));
  }
}
