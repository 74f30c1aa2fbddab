/** The store client of a deployed spec, for `ironkeel client`, `bench` and `maelstrom`. */

import { closedError } from '../../../client/failure.js';
import { openClientSocket, SessionPort } from '../../../client/session-port.js';
import { SharedSocket } from '../../../client/shared-socket.js';
import { TimedClient } from '../../../client/timed-client.js';
import type { StoreClient, StoreTool } from '../../../define/tools/store.js';
import type { Command, Outcome } from '../../../key-value/commands.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import type { NodeMessage } from '../shared/messages.js';
import { execute, type Reply, type Send } from './commands.js';
import type { StoreRequest } from './requests.js';
import { codec, naming, type SessionCore, type SessionOutcome, sessionCore } from './sessions.js';

type Session = TimedClient<StoreRequest, SessionOutcome>;

/** Further concurrent requests wait behind those of these sessions. */
const sessionsMax = 64;

/** Concurrent calls run in separate sessions, in no particular order. */
class PooledStore implements StoreClient {
  readonly #socket: SharedSocket<NodeMessage>;
  readonly #nodes: readonly EndPoint[];
  readonly #timeoutMs: number;
  readonly #sessions: Session[] = [];
  readonly #idle: Session[] = [];
  #turn = 0;
  #isClosed = false;

  constructor(socket: SharedSocket<NodeMessage>, nodes: readonly EndPoint[], timeoutMs: number) {
    this.#socket = socket;
    this.#nodes = nodes;
    this.#timeoutMs = timeoutMs;
  }

  get(key: Uint8Array): Promise<Reply<Uint8Array | null>> {
    return this.#run({ tag: 'get', key }, (outcome) => (outcome.tag === 'value' ? outcome.value : null));
  }

  set(key: Uint8Array, value: Uint8Array): Promise<Reply<boolean>> {
    return this.#run({ tag: 'set', key, value, when: 'always' }, isDone);
  }

  delete(key: Uint8Array): Promise<Reply<boolean>> {
    return this.#run({ tag: 'delete', key }, isDone);
  }

  compareAndSet(key: Uint8Array, old: Uint8Array | null, value: Uint8Array): Promise<Reply<boolean>> {
    return this.#run({ tag: 'compareAndSet', key, old, value }, isDone);
  }

  increment(key: Uint8Array): Promise<Reply<number>> {
    return this.#run({ tag: 'increment', key, by: 1 }, (outcome) => (outcome.tag === 'number' ? outcome.number : 0));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#sessions.map((session) => session.close()));
    if (this.#sessions.length === 0) await this.#socket.close();
  }

  async #run<A>(command: Command, resultOf: (outcome: Outcome) => A): Promise<Reply<A>> {
    const reply = await execute(this.#send, command);
    if (E.isLeft(reply)) return reply;
    if (reply.right.tag !== 'failed') return E.right(resultOf(reply.right));
    const { error } = reply.right;
    return E.left({ tag: error, message: `${error}: the value was not changed`, known: 'not executed' });
  }

  readonly #send: Send = (request) => {
    if (this.#isClosed) return Promise.resolve(E.left(closedError(false)));
    const own = this.#idle.pop() ?? (this.#sessions.length < sessionsMax ? this.#newSession() : undefined);
    const session = own ?? (this.#sessions[this.#turn++ % sessionsMax] as Session);
    return new Promise((resolve) =>
      session.ask(request, this.#timeoutMs, (outcome) => {
        if (own !== undefined) this.#idle.push(own);
        resolve(outcome);
      }),
    );
  };

  #newSession(): Session {
    const number = this.#sessions.length;
    const port = new SessionPort<NodeMessage, StoreRequest, SessionOutcome, SessionCore>(
      this.#socket,
      codec,
      (effects) => sessionCore(this.#nodes, this.#nodes, number, effects),
    );
    const session = new TimedClient(port);
    this.#sessions.push(session);
    return session;
  }
}

const isDone = (outcome: Outcome): boolean => outcome.tag === 'done' && outcome.done;

/** The store of a system whose packets carry the name `wireName`. */
export const storeTool = (wireName: string): StoreTool => ({
  open: async ({ config, socket }, timeoutMs) => {
    const transport = await openClientSocket(wireName, codec, socket);
    if (E.isLeft(transport)) return transport;
    const nodes = config.nodes.map(({ address }) => address);
    return E.right(new PooledStore(new SharedSocket(transport.right, naming), nodes, timeoutMs));
  },
});
