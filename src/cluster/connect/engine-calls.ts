/** Sends the typed calls of a service on a replication engine. Each is encoded once, and its reply is parsed once. */
import { badArgument, closedError } from '../../client/failure.js';
import type { RequestFailure } from '../../define/tools/answer.js';
import type { ToolContext } from '../../define/tools/context.js';
import { ServiceClient } from '../../replication/client/service-client.js';
import type { OpenRequester, RequestOperation } from '../../replication/tools/client.js';
import type { Request } from '../../services/api.js';
import type { Definition } from '../../services/definition.js';
import { E } from '../../spec/prelude.js';
import {
  type LayoutCheck,
  layoutCheckOf,
  type OpenLayoutCheck,
  remainingMs,
  serviceFor,
} from '../registry/client-check.js';
import type { LoadedCluster } from '../registry/cluster-config.js';
import { timeoutMsDefault } from '../registry/operations.js';
import { contextOf, toolsOf } from '../registry/tool-context.js';
import type { CallOptions } from './connection.js';

type Outcome = Promise<E.Either<RequestFailure, unknown>>;

interface Clients {
  readonly check: LayoutCheck;
  readonly requester: OpenRequester;
  readonly service: ServiceClient;
}

/** All calls of a connection share one session, whatever their timeouts. The first call opens the sockets. */
export class EngineCalls {
  readonly #context: ToolContext;
  readonly #service: Definition;
  readonly #operation: RequestOperation;
  readonly #openCheck: OpenLayoutCheck;
  #opening: Promise<E.Either<string, Clients>> | undefined;
  #clients: Clients | undefined;
  #closing: Promise<void> | undefined;

  private constructor(context: ToolContext, service: Definition, operation: RequestOperation, check: OpenLayoutCheck) {
    this.#context = context;
    this.#service = service;
    this.#operation = operation;
    this.#openCheck = check;
  }

  /** `undefined` unless the service is the application of an engine. */
  static async of(cluster: LoadedCluster, service: Definition): Promise<EngineCalls | undefined> {
    const { system } = cluster;
    const operation = system.applicationFiles ? (await toolsOf(system)).operations?.request : undefined;
    const openCheck = layoutCheckOf(service, system);
    if (operation === undefined || !('open' in operation) || openCheck === undefined) return undefined;
    return new EngineCalls(contextOf(cluster), service, operation as RequestOperation, openCheck);
  }

  /** The caller may change the values in `request` as soon as this returns. */
  call(request: Request, { timeoutMs: given, idempotencyKey }: CallOptions): Outcome {
    if (this.#closing !== undefined) return Promise.resolve(E.left(closedError(false)));
    const timeoutMs = given ?? timeoutMsDefault;
    const clients = this.#clients;
    return clients?.check.allows(request.tag)
      ? this.#send(clients, request, timeoutMs, idempotencyKey)
      : this.#callAfterCheck(request, timeoutMs, idempotencyKey);
  }

  /** Fails the calls in flight, and closes the sockets. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    const opened = await this.#opening;
    if (opened !== undefined && E.isRight(opened))
      await Promise.all([opened.right.check.close(), opened.right.requester.close()]);
  }

  async #send(clients: Clients, request: Request, timeoutMs: number, idempotencyKey: string | undefined): Outcome {
    const service = serviceFor(this.#context.config, this.#service);
    const outcome = await clients.service.call(service, request, { timeoutMs, idempotencyKey });
    if (E.isRight(outcome)) clients.check.answeredBy(clients.requester.leader);
    return outcome;
  }

  async #callAfterCheck(request: Request, timeoutMs: number, idempotencyKey: string | undefined): Outcome {
    const { language } = this.#service;
    // The final form of a call depends on the check. This one keeps its values, and fails even if the cluster is down.
    const line = E.tryCatch(() => language.lineOf(request), E.toError);
    if (E.isLeft(line)) return E.left(badArgument(line.left.message));
    const startMs = performance.now();
    this.#opening ??= this.#open();
    const opened = await this.#opening;
    if (this.#closing !== undefined) return E.left(closedError(false));
    if (E.isLeft(opened)) {
      this.#opening = undefined;
      return E.left(badArgument(`The client cannot open a socket: ${opened.left}`));
    }
    this.#clients = opened.right;
    const objection = await opened.right.check.objectionTo(request.tag, timeoutMs);
    if (objection !== undefined) return E.left(objection);
    const leftMs = remainingMs(timeoutMs, performance.now() - startMs);
    return this.#send(opened.right, language.asWritten(line.right), leftMs, idempotencyKey);
  }

  async #open(): Promise<E.Either<string, Clients>> {
    const check = await this.#openCheck(this.#context);
    if (E.isLeft(check)) return check;
    const requester = await this.#operation.open(this.#context);
    if (E.isRight(requester))
      return E.right({ check: check.right, requester: requester.right, service: new ServiceClient(requester.right) });
    await check.right.close();
    return requester;
  }
}
