/** The library and HTTP behind one interface, so that both get the same features. */
import type { Connection } from '../../src/cluster/connect/connection.js';
import { moveCursor, readCursor, readEvents, watch } from '../../src/index.js';

/** A client of players.mjs. A call throws if the service refuses it. */
export interface Players {
  call(name: string, args?: object, idempotencyKey?: string): Promise<unknown>;
  /** The results of a read, until `signal` aborts. */
  watch(name: string, args: object, signal: AbortSignal): AsyncIterator<unknown>;
  /** The events after an ID, and then each new one, until `signal` aborts. */
  follow(after: number, signal: AbortSignal): AsyncIterator<unknown>;
  /** Moves the consumer past all events, and returns the last ID. */
  skipEvents(): Promise<number>;
}

type Methods = Readonly<Record<string, (args: object) => Promise<unknown>>>;

export const libraryPlayers = (connection: Connection): Players => ({
  call: (name, args = {}, idempotencyKey) => {
    const methods = (idempotencyKey ? connection.with({ idempotencyKey }) : connection) as unknown as Methods;
    return (methods[name] as Methods[string])(args);
  },
  watch: (name, args, signal) => watch(connection as Connection & Methods, name, args, { signal }),
  follow: (after, signal) => readEvents(connection, { after, follow: true, signal }),
  skipEvents: async () => (await moveCursor(connection, 'mail', (await readCursor(connection, 'mail')).lastId)).cursor,
});

export const httpPlayers = (port: number): Players => {
  const respond = async (path: string, init: RequestInit): Promise<Response> => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, init);
    if (!response.ok) throw new Error(`${path} has the status ${response.status}: ${await response.text()}`);
    return response;
  };
  const exchange = async <A>(path: string, body?: object, key?: string): Promise<A> => {
    const headers = { 'Content-Type': 'application/json', ...(key && { 'Idempotency-Key': key }) };
    return (await respond(path, body ? { method: 'POST', headers, body: JSON.stringify(body) } : {})).json() as A;
  };
  async function* messages(path: string, signal: AbortSignal): AsyncGenerator<{ readonly result?: unknown }> {
    const { body } = await respond(path, { headers: { Accept: 'text/event-stream' }, signal });
    let rest = '';
    for await (const text of (body as ReadableStream).pipeThrough(new TextDecoderStream())) {
      const lines = `${rest}${text}`.split('\n');
      rest = lines.pop() as string;
      if (lines.includes('event: problem')) throw new Error(`${path} ended with ${lines.join(' ')}`);
      for (const line of lines) if (line.startsWith('data: ')) yield JSON.parse(line.slice('data: '.length));
    }
    throw new Error(`the node ended the stream ${path}`);
  }
  return {
    call: async (name, args = {}, key) => (await exchange<{ result: unknown }>(`/requests/${name}`, args, key)).result,
    async *watch(name, args, signal) {
      const query = new URLSearchParams(args as Record<string, string>);
      for await (const { result } of messages(`/watch/${name}?${query}`, signal)) yield result;
    },
    follow: (after, signal) => messages(`/events?after=${after}`, signal),
    skipEvents: async () => {
      const { lastId } = await exchange<{ lastId: number }>('/consumers/mail');
      return (await exchange<{ cursor: number }>('/consumers/mail', { cursor: lastId })).cursor;
    },
  };
};
