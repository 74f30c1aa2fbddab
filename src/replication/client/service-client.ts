/** A service's calls, events and cursors, for the client library and for a gateway in a node's process. */
import { badArgument, type Known } from '../../client/failure.js';
import { isInt } from '../../network/codec/schema.js';
import { isRefusal, type Refusal, type Request } from '../../services/api.js';
import type { Definition } from '../../services/definition.js';
import { failure, fromJson, isFailure } from '../../services/language.js';
import { explainedRefusal, loggedLine } from '../../services/logged-request.js';
import { textOf } from '../../services/machine.js';
import { E } from '../../spec/prelude.js';
import {
  type CursorReply,
  type EventOperation,
  encodeOperation,
  explainedOperation,
  keyProblem,
  type PageReply,
  pageEventsMax,
  readsEvents,
  type StoreRefusal,
  storeRefusalIn,
} from '../shared/service-operations.js';
import type { ClientError } from './outcome.js';
import type { Requester } from './typed.js';

/** The cluster has answered with an error, and nothing has changed. */
export interface ServiceRefusal {
  /** `Refused`: by the service, or because it has no such request. `Failed`: its code has thrown, or was aborted. */
  readonly tag: 'Refused' | 'Failed' | StoreRefusal;
  readonly known: Known;
  readonly message: string;
  readonly code?: string;
  readonly details?: unknown;
}

/** For a `ClientError`, `known` tells a call that was not executed from one whose outcome is unknown. */
export type ServiceError = ClientError | ServiceRefusal;

export type ServiceResult<A> = Promise<E.Either<ServiceError, A>>;

export interface CallOptions {
  readonly timeoutMs?: number | undefined;
  /** Makes a write execute once. A repeat by the same caller gets the first reply. A read ignores it. */
  readonly idempotencyKey?: string | undefined;
  /** For a gateway: the name of its client's credential. In a cluster with keys, only a member's key may name one. */
  readonly caller?: string | null | undefined;
}

/** An event of a service, as it was emitted. */
export interface ServiceEvent<Name extends string = string, Value = unknown> {
  readonly id: number;
  readonly name: Name;
  readonly value: Value;
}

export interface EventPage extends Omit<PageReply, 'events'> {
  readonly events: readonly ServiceEvent[];
}

export interface Lease {
  readonly worker: string;
  /** 0 gives the lease up. */
  readonly leaseMs: number;
}

const refused = ({ error: message, ...coded }: Refusal): E.Either<ServiceError, never> => {
  const tag = isFailure({ error: message }) ? 'Failed' : (storeRefusalIn(message) ?? 'Refused');
  return E.left({ tag, known: 'not executed', message, ...coded });
};

export const idProblem = (id: unknown): string | undefined =>
  isInt(id, 0, Number.MAX_SAFE_INTEGER) ? undefined : `an event's ID is a whole number from 0 to 2^53 - 1, not ${id}`;

export class ServiceClient {
  readonly #client: Requester;

  /** Uses `client`, which the caller closes. */
  constructor(client: Requester) {
    this.#client = client;
  }

  /** Sends `request`, as a client of the version `service`, and resolves to its typed result. */
  async call(service: Definition, request: Request, options: CallOptions = {}): ServiceResult<unknown> {
    const { idempotencyKey, caller = null, timeoutMs } = options;
    const line = E.tryCatch(() => loggedLine(service, request), E.toError);
    if (E.isLeft(line)) return E.left(badArgument(line.left.message));
    const problem = idempotencyKey === undefined ? undefined : keyProblem(idempotencyKey);
    if (problem !== undefined) return E.left(badArgument(problem));
    const { isRead = false, isTimed = false } = service.requests.get(request.tag) ?? {};
    const key = isRead ? null : (idempotencyKey ?? null);
    const operation = encodeOperation({ tag: 'call', key, caller, request: Buffer.from(line.right) });
    const answer = await this.#client.request(operation, { timeoutMs, reads: isRead && !isTimed });
    if (E.isLeft(answer)) return answer;
    const { language } = service;
    const reply = fromJson(textOf(answer.right));
    if (isRefusal(reply))
      return refused({ ...reply, error: explainedOperation(explainedRefusal(service, line.right, reply.error)) });
    const mistake = language.resultMistake(request.tag, reply);
    if (mistake === undefined) return E.right(reply);
    return E.left({ tag: 'Failed', known: 'unknown', message: failure(mistake).error });
  }

  /**
   * The events after the ID `after`, in order; with null, from the oldest that is kept. A page may be shorter than
   * `limit`, but is empty only at the end. To continue without a silent gap, pass its `next`, even if that is 0.
   */
  async events(after: number | null, limit = pageEventsMax): ServiceResult<EventPage> {
    const limitProblem = isInt(limit, 1, pageEventsMax) ? undefined : `a page has 1 to ${pageEventsMax} events`;
    const problem = idProblem(after ?? 0) ?? limitProblem;
    if (problem !== undefined) return E.left(badArgument(problem));
    const page = await this.#ask<PageReply>({ tag: 'events', after, limit });
    if (E.isLeft(page)) return page;
    const events = page.right.events.map(([id, name, json]) => ({ id, name, value: fromJson(json) }));
    return E.right({ ...page.right, events });
  }

  cursor(name: string): ServiceResult<CursorReply> {
    return this.#ask({ tag: 'cursor', name });
  }

  /** Moves a cursor forward to the event `id`. An earlier ID leaves it as it is, so a repeat is harmless. */
  async moveCursor(name: string, id: number, lease?: Lease): ServiceResult<CursorReply> {
    const problem = idProblem(id);
    if (problem !== undefined) return E.left(badArgument(problem));
    return this.#ask({ tag: 'move', name, id, worker: lease?.worker ?? null, leaseMs: lease?.leaseMs ?? 0 });
  }

  /** Needs an administrator's key. Resolves to the consumer's last position. */
  dropConsumer(name: string): ServiceResult<CursorReply> {
    return this.#ask({ tag: 'drop', name });
  }

  async #ask<A>(operation: EventOperation): ServiceResult<A> {
    const answer = await this.#client.request(encodeOperation(operation), { reads: readsEvents(operation) });
    if (E.isLeft(answer)) return answer;
    const reply = E.toUnion(E.tryCatch((): unknown => JSON.parse(textOf(answer.right)), String));
    if (isRefusal(reply)) return refused({ error: explainedOperation(reply.error) });
    if (typeof reply === 'object' && reply !== null && 'lastId' in reply) return E.right(reply as A);
    return E.left(badArgument("the cluster's application is not a service, so it has no events"));
  }
}
