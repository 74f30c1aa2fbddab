/** `/events` and `/consumers/NAME`. */
import { timedOut } from '../client/failure.js';
import { EventFeed } from '../replication/client/event-feed.js';
import type { EventPage, ServiceError } from '../replication/client/service-client.js';
import {
  type EventOperation,
  encodeOperation,
  type PageReply,
  pageEventsMax,
} from '../replication/shared/service-operations.js';
import { isRefusal } from '../services/api.js';
import { jsonOf } from '../services/language.js';
import type { ServiceLink } from '../services/link.js';
import type { Shape } from '../services/shape.js';
import { natMax } from '../spec/nat.js';
import { E } from '../spec/prelude.js';
import { type Calls, callMsMax } from './calls.js';
import type { Exchange } from './exchange.js';
import { ArgumentReader, textOfReply } from './json-values.js';
import { badCall, noLeader, Problem, wrongMethod } from './problems.js';
import { problemOfRefusal } from './requests.js';
import { messageOf, type Streams } from './streams.js';

const eventId: Shape = { kind: 'int', min: 0, max: natMax };

/** The parameters of `GET /events`. */
export const pageParameters: Readonly<Record<string, Shape>> = {
  after: { kind: 'optional', present: eventId, fallback: 0 },
  limit: { kind: 'optional', present: { kind: 'int', min: 1, max: pageEventsMax }, fallback: pageEventsMax },
};

/** The body of `POST /consumers/NAME`. */
export const moveFields: Readonly<Record<string, Shape>> = { cursor: eventId };

const pageReader = new ArgumentReader('/events', pageParameters);
const moveReader = new ArgumentReader('a consumer', moveFields);

const badLastId = badCall("the header Last-Event-ID must be an event's ID");

/** `json` is the value as the leader stores it. */
const eventJson = (id: number, name: string, json: string): string =>
  `{"id":${id},"name":${JSON.stringify(name)},"value":${textOfReply(json)}}`;

const pageJson = ({ events, next, lastId }: PageReply): string =>
  `{"events":[${events.map((event) => eventJson(...event)).join()}],"next":${next},"lastId":${lastId}}`;

/** An empty page still gives `EventSource` a position, so that it misses nothing if it reconnects before an event. */
const messagesOf = ({ events, next }: EventPage): Uint8Array =>
  Buffer.from(
    events.map(({ id, name, value }) => messageOf(eventJson(id, name, jsonOf(value)), id)).join('') ||
      `id: ${next}\n\n`,
  );

const problemOfError = ({ tag, message }: ServiceError): Problem =>
  tag === 'EventsGone' ? problemOfRefusal({ error: message }) : noLeader;

/** The feed has its own bound on its reads, so they do not count as calls. */
const feedOver = (link: ServiceLink): EventFeed =>
  new EventFeed({
    watches: { add: link.watch },
    isRefused: () => false,
    reader: {
      request: (operation, options) =>
        new Promise((resolve) =>
          link.request(operation, options?.reads === true, (reply) =>
            resolve(typeof reply === 'string' ? E.left(timedOut(callMsMax, true)) : E.right(reply)),
          ),
        ),
    },
  });

/** Each method returns a problem, or else answers the exchange. The caller has checked its rights. */
export class EventRoutes {
  readonly #calls: Calls;
  readonly #streams: Streams;
  readonly #feed: EventFeed;
  /** The streams that are at the same event get the same page. */
  readonly #messages = new WeakMap<EventPage, Uint8Array>();

  constructor(link: ServiceLink, calls: Calls, streams: Streams) {
    this.#calls = calls;
    this.#streams = streams;
    this.#feed = feedOver(link);
  }

  events(exchange: Exchange, query: string): Problem | undefined {
    const { method, headers } = exchange.request;
    if (method !== 'GET') return wrongMethod('GET');
    const args = pageReader.fromQuery(query);
    if (args instanceof Problem) return args;
    const { after = 0, limit = pageEventsMax } = args as { readonly after?: number; readonly limit?: number };
    if (headers.accept?.includes('text/event-stream') !== true) {
      this.#ask(exchange, { tag: 'events', after: after || null, limit }, (page) => pageJson(page as PageReply));
      return undefined;
    }
    const lastId = String(headers['last-event-id'] || after);
    if (!/^\d+$/.test(lastId) || Number(lastId) > natMax) return badLastId;
    this.#follow(exchange, Number(lastId) || null);
    return undefined;
  }

  consumer(exchange: Exchange, name: string, query: string): Problem | undefined {
    const { method } = exchange.request;
    if (method !== 'GET' && method !== 'POST') return wrongMethod('GET, POST');
    if (query !== '') return badCall('this path takes no query: to move the cursor, POST { "cursor": ID }');
    if (method === 'GET') this.#ask(exchange, { tag: 'cursor', name }, JSON.stringify);
    else
      exchange.readJson((json) => {
        const args = moveReader.fromJson(json);
        if (args instanceof Problem) exchange.fail(args);
        else
          this.#ask(
            exchange,
            { tag: 'move', name, id: args.cursor as number, worker: null, leaseMs: 0 },
            JSON.stringify,
          );
      });
    return undefined;
  }

  #ask(exchange: Exchange, operation: EventOperation, bodyOf: (reply: unknown) => string): void {
    exchange.isSubmitted = true;
    this.#calls.send(encodeOperation(operation), operation.tag === 'move' ? 'write' : 'read', (text) => {
      const reply: unknown = text instanceof Problem ? text : JSON.parse(text);
      if (reply instanceof Problem) exchange.fail(reply);
      else if (isRefusal(reply)) exchange.fail(problemOfRefusal(reply));
      else exchange.respond(200, bodyOf(reply));
    });
  }

  /** The next page is read only when the client has taken the last one, so a stream holds at most one. */
  #follow(exchange: Exchange, after: number | null): void {
    const stream = this.#streams.open(exchange);
    if (stream === undefined) return;
    const ended = new AbortController();
    const pages = this.#feed.follow(after, ended.signal);
    let unsent: Uint8Array | 'reading' | undefined;
    const read = async (): Promise<void> => {
      unsent = 'reading';
      const { value: page } = await pages.next();
      if (page === undefined) return;
      if (E.isLeft(page)) return stream.end(problemOfError(page.left));
      unsent = this.#messages.getOrInsertComputed(page.right, messagesOf);
      stream.wake();
    };
    stream.follow({
      next: () => {
        if (unsent === undefined) void read();
        if (!(unsent instanceof Uint8Array)) return undefined;
        const messages = unsent;
        unsent = undefined;
        return messages;
      },
      close: () => {
        ended.abort();
        void pages.return();
      },
    });
    void read();
  }
}
