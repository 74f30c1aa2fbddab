/** The watches and the event feed of one connection. */

import { badArgument, closedError } from '../../client/failure.js';
import { clientSocketFor } from '../../operations/config/cluster-file.js';
import { EventFeed, keyRefused } from '../../replication/client/event-feed.js';
import type { Requester } from '../../replication/client/typed.js';
import type { WatchPort } from '../../replication/client/watch-port.js';
import { isRefusal } from '../../services/api.js';
import type { Definition } from '../../services/definition.js';
import { loggedLine } from '../../services/logged-request.js';
import { watchedBytesMax } from '../../services/watch/messages.js';
import { nodeWatchesMax } from '../../services/watch/watch-server.js';
import { E } from '../../spec/prelude.js';
import { serviceFor } from '../registry/client-check.js';
import type { LoadedCluster } from '../registry/cluster-config.js';
import { lacksModule } from '../registry/operations.js';
import { CallError } from './call-error.js';
import type { CallArgument, Connection } from './connection.js';
import type { OpenFeed } from './events.js';
import { LatestValues } from './latest-values.js';
import { positionalArguments, refusalError } from './service-calls.js';
import type { StartWatch } from './watch.js';

const connectionWatchesMax = 4096;

/** Thousands of first calls at once would fail as overloaded. */
const startingMax = 256;

const noRoom = (holder: string, limit: number): CallError =>
  new CallError({
    tag: 'NoRoom',
    known: 'not executed',
    message: `${holder} has reached its limit of ${limit} watches: end some first`,
  });

const refuse = (why: string): never => {
  throw new CallError(badArgument(why));
};

/** Opens one more socket, at the first watch. */
export class Watches {
  readonly #cluster: LoadedCluster;
  readonly #service: Definition | undefined;
  /** Each running watch, with the function that cancels its subscription. */
  readonly #running = new Map<LatestValues<unknown>, (() => void) | undefined>();
  /** The most recent first calls. A new one waits for the oldest. */
  readonly #starting: Promise<unknown>[] = [];
  #port: Promise<E.Either<string, WatchPort>> | undefined;
  #feed: EventFeed | undefined;
  readonly #timeoutMs: number | undefined;
  #isClosed = false;

  constructor(cluster: LoadedCluster, service: Definition | undefined, timeoutMs?: number) {
    this.#timeoutMs = timeoutMs;
    this.#cluster = cluster;
    this.#service = service;
  }

  /** For the connection whose calls `call` makes. */
  starter(call: Connection['call']): StartWatch {
    return (tag, args, { signal }) => {
      const abort = (): void => values.end();
      const values: LatestValues<unknown> = new LatestValues(
        () => {
          if (signal?.aborted) return abort();
          signal?.addEventListener('abort', abort);
          this.#run(values, call, tag, args).catch((error: unknown) => values.end(error));
        },
        () => {
          signal?.removeEventListener('abort', abort);
          this.#running.get(values)?.();
          this.#running.delete(values);
        },
      );
      return values;
    };
  }

  readonly feed: OpenFeed = async (consumer) => {
    if (this.#isClosed) throw new CallError(closedError(false));
    const { system, config } = this.#cluster;
    // Any other application would take the question for a request of its own.
    if (!system.applicationFiles || (this.#service === undefined && !lacksModule(config)))
      refuse('events need a replication engine: name the service as the "application" of ironrsm or raft');
    // The nodes drop what a key may not send, so its program would see only timeouts.
    const limit = config.keys?.limits?.get(config.keys.own?.publicKey.toString('base64') ?? '');
    const wanted = consumer === undefined ? this.#service?.consumers : [consumer];
    if (typeof limit === 'string' || (limit && wanted?.some((name) => limit.includes(name)) === false))
      refuse(
        `NOPERM: this key is limited to "only: ${limit}". Events need an unlimited key, or one that names the consumer`,
      );
    const port = await this.#opened();
    const request: Requester['request'] = (value, options) =>
      port.reader.request(value, { ...options, timeoutMs: this.#timeoutMs });
    this.#feed ??= new EventFeed({ ...port, reader: { request } });
    return this.#feed;
  };

  /** Ends all watches. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const values of this.#running.keys()) values.end();
    const port = await this.#port;
    if (port !== undefined && E.isRight(port)) await port.right.close();
    this.#feed?.close();
  }

  /** Throws unless `tag` is a read that can be watched. */
  #serviceWith(tag: string): Definition {
    if (!this.#cluster.system.applicationFiles)
      refuse('watch needs a replication engine: name the service as the "application" of ironrsm or raft');
    const service = this.#service ?? refuse("watch needs the cluster's service: pass it to connect as { api }");
    const reads = [...service.requests].flatMap(([name, { isRead }]) => (isRead ? [name] : []));
    if (!reads.includes(tag))
      refuse(
        `watch takes a request that is declared with "read" (${reads.join(', ') || 'there is none'}), not "${tag}"`,
      );
    if (service.requests.get(tag)?.isTimed)
      refuse(
        `${tag} is timed, so its result can change without a request: let a timer change the state, and watch that`,
      );
    return service;
  }

  async #run(values: LatestValues<unknown>, call: Connection['call'], tag: string, args: unknown): Promise<void> {
    if (this.#isClosed) throw new CallError(closedError(false));
    const service = this.#serviceWith(tag);
    const positional = positionalArguments(service, tag, args) as readonly CallArgument[];
    const encode = (): Uint8Array => {
      const line = E.tryCatch(
        () => loggedLine(serviceFor(this.#cluster.config, service), { ...(args as object), tag }),
        E.toError,
      );
      const bytes = Buffer.from(E.isRight(line) ? line.right : refuse(line.left.message));
      if (bytes.length <= watchedBytesMax) return bytes;
      return refuse(`a watched request may have ${watchedBytesMax} bytes, not ${bytes.length}: use shorter arguments`);
    };
    // This refuses bad arguments at once. The final form depends on what the first call learns about the cluster.
    encode();
    if (this.#running.size >= connectionWatchesMax) throw noRoom('this connection', connectionWatchesMax);
    this.#running.set(values, undefined);
    const turn = this.#starting.length < startingMax ? undefined : this.#starting.shift();
    // Later reads retry forever. An ordinary call reports a wrong address, key or service with its usual error.
    const first = Promise.resolve(turn).then(async () => void (values.hasEnded || (await call(tag, ...positional))));
    this.#starting.push(first.catch(() => undefined));
    await first;
    if (values.hasEnded) return;
    const request = encode();
    const { watches, reader, isRefused } = await this.#opened();
    if (values.hasEnded) return;
    const cancel = watches.add({
      request,
      read: (done) =>
        void reader.request(request, { reads: true }).then((reply) => {
          if (E.isLeft(reply) && isRefused()) values.end(new CallError(keyRefused));
          done(E.isRight(reply) ? reply.right : undefined);
        }),
      onReply: (reply) => {
        const result = service.language.resultIn(tag, Buffer.from(reply).toString());
        if (isRefusal(result)) values.end(refusalError(result));
        else values.push(service.language.valueOf(tag, result));
      },
      onFull: () => values.end(noRoom('the leader', nodeWatchesMax)),
    });
    this.#running.set(values, cancel);
  }

  async #opened(): Promise<WatchPort> {
    this.#port ??= this.#open();
    const port = await this.#port;
    if (E.isRight(port)) return port.right;
    this.#port = undefined;
    throw new CallError({ tag: 'Failed', known: 'not executed', message: port.left });
  }

  async #open(): Promise<E.Either<string, WatchPort>> {
    const { config } = this.#cluster;
    const { requestBytesMax, sessionWindow: window } = config.parameters;
    return (await import('../../replication/client/watch-port.js')).openWatchPort({
      ...clientSocketFor(config),
      replicas: config.nodes.map(({ address }) => address),
      ...(requestBytesMax !== undefined && { requestBytesMax }),
      ...(window !== undefined && { window }),
    });
  }
}
