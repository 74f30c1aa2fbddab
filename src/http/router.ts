/** The routes of the HTTP port (docs/http.md). A request that gets here has passed the checks of access. */
import type { ServiceLink } from '../services/link.js';
import { watchedBytesMax } from '../services/watch/messages.js';
import { type Login, mayConsume, maySend, tooLimited } from './access.js';
import type { Calls } from './calls.js';
import { EventRoutes } from './event-routes.js';
import type { Exchange } from './exchange.js';
import type { Arguments } from './json-values.js';
import { openApiOf } from './openapi.js';
import { badCall, notFound, Problem, quoted, tooLarge, unavailable, wrongMethod } from './problems.js';
import { idempotencyKeyIn, outcomeOfReply, type RequestRoute, RequestRoutes } from './requests.js';
import { SharedWatches } from './shared-watches.js';
import { messageOf, type Streams } from './streams.js';

const noService = unavailable("this node lacks the service's module, or the cluster is below protocol version 10");

/** A request's target. */
interface Target {
  /** The first segment of the path, with its slashes, such as `/requests/`. */
  readonly section: string;
  /** The rest of the path. */
  readonly name: string;
  readonly query: string;
}

const targetOf = (url: string): Target => {
  const queryAt = url.indexOf('?');
  const path = queryAt < 0 ? url : url.slice(0, queryAt);
  const nameAt = path.indexOf('/', 1) + 1 || path.length;
  return { section: path.slice(0, nameAt), name: path.slice(nameAt), query: queryAt < 0 ? '' : url.slice(queryAt + 1) };
};

/** Serves the requests of one port. */
export class Router {
  readonly #link: ServiceLink;
  readonly #calls: Calls;
  readonly #streams: Streams;
  readonly #results: SharedWatches<Uint8Array | Problem>;
  readonly #events: EventRoutes;
  #routes: RequestRoutes | undefined;
  /** The OpenAPI documents of `#routes`. */
  #documents = new WeakMap<Login, string>();

  constructor(link: ServiceLink, calls: Calls, streams: Streams) {
    this.#link = link;
    this.#calls = calls;
    this.#streams = streams;
    this.#events = new EventRoutes(link, calls, streams);
    this.#results = new SharedWatches(link, (reply) => {
      const outcome = outcomeOfReply((this.#routes as RequestRoutes).active.service, reply);
      return outcome instanceof Problem ? outcome : Buffer.from(messageOf(outcome));
    });
  }

  /** Follows the active version. Streams end when it changes, so that their clients reconnect to the new one. */
  refresh(): RequestRoutes | undefined {
    const active = this.#link.active();
    const before = this.#routes;
    if (active === undefined || before?.isFor(active) === true) return before;
    this.#routes = new RequestRoutes(active);
    this.#documents = new WeakMap();
    if (before !== undefined && (before.active.logged !== null || before.active.service !== active.service))
      this.#streams.endAll();
    return this.#routes;
  }

  route(exchange: Exchange, login: Login): void {
    const routes = this.refresh();
    const problem = routes === undefined ? noService : this.#dispatch(exchange, login, routes);
    if (problem !== undefined) this.#streams.refuse(exchange, problem);
  }

  #dispatch(exchange: Exchange, login: Login, routes: RequestRoutes): Problem | undefined {
    const { section, name, query } = targetOf(exchange.request.url ?? '');
    const { service } = routes.active;
    switch (section) {
      case '/requests/':
      case '/watch/': {
        const route = routes.named(name);
        if (route instanceof Problem) return route;
        if (!maySend(login, name, route.mode !== 'write')) return tooLimited(login);
        return section === '/watch/'
          ? this.#watch(exchange, route, login, query)
          : this.#request(exchange, route, login, query);
      }
      case '/events':
        return mayConsume(login, service.consumers ?? []) ? this.#events.events(exchange, query) : tooLimited(login);
      case '/consumers/':
        // The leader decides which consumers exist: it keeps one that an edit has left out.
        if (!/^[\w.-]{1,255}$/.test(name)) return notFound(`${service.name} has no consumer ${quoted(name)}`);
        return mayConsume(login, [name]) ? this.#events.consumer(exchange, name, query) : tooLimited(login);
      case '/openapi.json': {
        if (exchange.request.method !== 'GET') return wrongMethod('GET');
        const document = this.#documents.getOrInsertComputed(login, () => JSON.stringify(openApiOf(service, login)));
        exchange.respond(200, document);
        return undefined;
      }
      default:
        return notFound(`there is no path ${quoted(section + name)}: see /openapi.json`);
    }
  }

  #request(exchange: Exchange, route: RequestRoute, { caller }: Login, query: string): Problem | undefined {
    const { method, headers } = exchange.request;
    const isWrite = route.mode === 'write';
    if (method !== 'POST' && (isWrite || method !== 'GET')) return wrongMethod(isWrite ? 'POST' : 'GET, POST');
    if (method === 'POST' && query !== '') return badCall('a POST takes its arguments in the body: remove the query');
    const key = isWrite ? idempotencyKeyIn(headers['idempotency-key']) : null;
    if (key instanceof Problem) return key;
    const call = (args: Arguments | Problem): void => {
      const operation = args instanceof Problem ? args : route.operationOf(args, caller, key);
      if (operation instanceof Problem) {
        exchange.fail(operation);
        return;
      }
      exchange.isSubmitted = true;
      this.#calls.send(operation, route.mode, (reply) => {
        const outcome = reply instanceof Problem ? reply : outcomeOfReply(route.service, reply);
        if (outcome instanceof Problem) exchange.fail(outcome);
        else exchange.respond(200, outcome);
      });
    };
    if (method === 'GET') call(route.reader.fromQuery(query));
    else exchange.readJson((json) => call(route.reader.fromJson(json)));
    return undefined;
  }

  #watch(exchange: Exchange, route: RequestRoute, { caller }: Login, query: string): Problem | undefined {
    if (route.mode === 'write') return notFound(`${route.name} is not a read, so it cannot be watched`);
    if (route.mode === 'timed read')
      return notFound(`${route.name} is timed, so it cannot be watched: let a timer change the state, and watch that`);
    if (exchange.request.method !== 'GET') return wrongMethod('GET');
    const args = route.reader.fromQuery(query);
    const operation = args instanceof Problem ? args : route.operationOf(args, caller);
    if (operation instanceof Problem) return operation;
    if (operation.length > watchedBytesMax) return tooLarge(`a watch's arguments may have ${watchedBytesMax} bytes`);
    const stream = this.#streams.open(exchange);
    if (stream === undefined) return undefined;
    // A slow client skips results, so a stream holds at most one.
    let unsent: Uint8Array | undefined;
    const close = this.#results.add(operation, {
      onValue: (value) => {
        if (value instanceof Problem) return stream.end(value);
        unsent = value;
        stream.wake(value.length);
      },
      onFailure: (problem) => stream.end(problem),
    });
    const next = (): Uint8Array | undefined => {
      const message = unsent;
      unsent = undefined;
      return message;
    };
    stream.follow({ next, close });
    return undefined;
  }
}
