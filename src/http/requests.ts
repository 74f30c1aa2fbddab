/** The requests of the active version as routes: how a call becomes an operation, and a reply a response. */
import {
  encodeOperation,
  keyProblem,
  type StoreRefusal,
  storeRefusalIn,
} from '../replication/shared/service-operations.js';
import { isRefusal, type Refusal } from '../services/api.js';
import type { Definition, RequestDefinition } from '../services/definition.js';
import { isFailure } from '../services/language.js';
import { misreadings, requestLayout } from '../services/layout.js';
import type { ActiveService } from '../services/link.js';
import { lineUnder } from '../services/logged-request.js';
import type { Shape } from '../services/shape.js';
import type { Mode } from './calls.js';
import { ArgumentReader, type Arguments, textOfReply, valueInReply } from './json-values.js';
import { badCall, notFound, Problem, quoted, unavailable } from './problems.js';

/** The types of a request's arguments, by name. */
export const argumentShapes = ({ args }: RequestDefinition): Readonly<Record<string, Shape>> =>
  Object.fromEntries([...args].map(([name, { shape }]) => [name, shape]));

/** The requests that clients may send. */
export const publicRequests = ({ requests }: Definition): readonly (readonly [string, RequestDefinition])[] =>
  [...requests].filter(([, { isInternal }]) => isInternal !== true);

/** One request that clients may send. */
export class RequestRoute {
  readonly name: string;
  readonly mode: Mode;
  readonly reader: ArgumentReader;
  readonly service: Definition;

  constructor(service: Definition, name: string, request: RequestDefinition) {
    this.name = name;
    this.mode = request.isRead ? (request.isTimed ? 'timed read' : 'read') : 'write';
    this.reader = new ArgumentReader(name, argumentShapes(request));
    this.service = service;
  }

  /** The leader's version is this one or a later one, which still reads calls in this form. */
  operationOf(args: Arguments, caller: string | null, key: string | null = null): Uint8Array | Problem {
    try {
      const request = Buffer.from(lineUnder(this.service, { ...args, tag: this.name }));
      return encodeOperation({ tag: 'call', key, caller, request });
    } catch (error) {
      // The service checks the arguments again, and its objection must not end the node.
      return new Problem(400, 'BAD_ARGUMENT', (error as Error).message);
    }
  }
}

/** The routes of one version, under the code of one leader. */
export class RequestRoutes {
  readonly active: ActiveService;
  readonly #routes = new Map<string, RequestRoute | Problem>();

  constructor(active: ActiveService) {
    const { service, latest, logged } = active;
    this.active = active;
    for (const [name] of publicRequests(latest))
      if (!service.requests.has(name))
        this.#routes.set(name, unavailable(`${name} needs version ${latest.version}, which is not active yet`));
    for (const [name, request] of publicRequests(service))
      this.#routes.set(name, new RequestRoute(service, name, request));
    // The first version's arguments travel by position, and the leader may run an edit that this node lacks.
    const misread = service.previous ? [] : misreadings(requestLayout(service, undefined), logged?.layout ?? {});
    for (const { owner, words } of misread)
      if (this.#routes.has(owner))
        this.#routes.set(owner, unavailable(`the leader runs other code than this node: ${words}`));
  }

  isFor({ service, latest, logged }: ActiveService): boolean {
    return service === this.active.service && latest === this.active.latest && logged === this.active.logged;
  }

  named(name: string): RequestRoute | Problem {
    return (
      this.#routes.get(name) ??
      notFound(`${this.active.service.name} has no request ${quoted(name)}: see /openapi.json`)
    );
  }
}

/** An exception's text may hold stored data, so only the leader's log has it. */
const failed = new Problem(500, 'FAILED', "the request failed, and changed nothing: see the leader's log");

const otherCode = unavailable('the leader runs code that lacks this request');

const storeProblems: Readonly<Record<StoreRefusal, readonly [status: number, code: string]>> = {
  QuotaFull: [507, 'QUOTA_FULL'],
  KeyReused: [422, 'KEY_REUSED'],
  EventsGone: [410, 'EVENTS_GONE'],
  NoConsumer: [404, 'NOT_FOUND'],
};

export const problemOfRefusal = ({ error, code, details }: Refusal): Problem => {
  if (code !== undefined) return new Problem(409, code, error, { details });
  if (isFailure({ error })) return failed;
  const ofStore = storeRefusalIn(error);
  if (ofStore !== undefined) return new Problem(...storeProblems[ofStore], error.replace(/^\w+: /, ''));
  return new Problem(409, undefined, error);
};

/** The body for a reply of the leader, or the problem in it. */
export const outcomeOfReply = ({ name }: Definition, reply: string): string | Problem => {
  // A reply's fields are sorted, so most results need not be parsed.
  const value = reply.startsWith('{"error":') || reply.startsWith('{"code":') ? valueInReply(reply) : undefined;
  if (!isRefusal(value)) return `{"result":${textOfReply(reply)}}`;
  return value.error.startsWith(`${name} has no request `) ? otherCode : problemOfRefusal(value);
};

/** The header is a quoted string (RFC 9651), but many clients send a bare one. Both name the same key. */
export const idempotencyKeyIn = (header: string | readonly string[] | undefined): string | null | Problem => {
  if (header === undefined) return null;
  const [, inQuotes, bare] = /^(?:"((?:[ !#-[\]-~]|\\["\\])*)"|([!#-~][!-~]*))$/.exec(String(header)) ?? [];
  const key = inQuotes?.replace(/\\(.)/g, '$1') ?? bare ?? '';
  const problem = keyProblem(key);
  return problem === undefined ? key : badCall(`send one Idempotency-Key, in ASCII: ${problem}`);
};
