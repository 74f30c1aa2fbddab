/**
 * A client compares its declaration with the cluster's before it sends a request, whose arguments travel by position.
 */

import { badArgument, closedError, timedOut } from '../../client/failure.js';
import { openClientSocket } from '../../client/session-port.js';
import { askedOf } from '../../define/clients/ask-words.js';
import type { System, TypedSystem } from '../../define/define-system.js';
import { type RequestFailure, toolResultOf } from '../../define/tools/answer.js';
import type { ClientOperation, ClientOperations } from '../../define/tools/operations.js';
import { withSharedClient } from '../../define/tools/shared-clients.js';
import type { Transport } from '../../network/transport.js';
import { bootstrapCodec } from '../../node/bootstrap/messages.js';
import { CodeQuery } from '../../operations/builds/guard/exchange.js';
import { type ClusterConfig, clientSocketFor } from '../../operations/config/cluster-file.js';
import type { ActionTypes } from '../../refinement/definition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { AnyService } from '../../services/api.js';
import { type Definition, definitionOf } from '../../services/definition.js';
import { firstVersionIn, type Layout, type Misreading, misreadings, requestLayout } from '../../services/layout.js';
import { foundedAt } from '../../services/retired.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';

/** Shorter than a restart, because a new cluster with other code may take over the addresses. */
const validMs = 250;

/** How long replies may stand in for a new question. The node that answered the last one may have been behind. */
const renewedMsMax = 2000;

/** Nodes without a layout count each question as an invalid message. */
const validWithoutLayoutMs = 10_000;

type Socket = Pick<Transport<unknown>, 'sendAside' | 'onAside' | 'close'>;

/** The version with which each cluster was founded, by the list of nodes that all copies of a configuration share. */
const firstVersions = new WeakMap<ClusterConfig['nodes'], number>();

/** `service` as a client of this cluster must encode its calls. It is known once a call has passed the check. */
export const serviceFor = ({ nodes }: Pick<ClusterConfig, 'nodes'>, service: Definition): Definition =>
  foundedAt(service, firstVersions.get(nodes) ?? Infinity);

/** One client's knowledge of the cluster's layout. */
export class LayoutCheck {
  readonly #socket: Socket;
  /** Its list of nodes may grow. */
  readonly #config: ClusterConfig;
  readonly #unfollow: (() => void) | undefined;
  /** The client's layout, given the cluster's. */
  readonly #own: (theirs: Layout) => Layout;
  readonly #waiting = new Set<(failure?: RequestFailure) => void>();
  #query: CodeQuery<Layout> | undefined;
  #misreadings: readonly Misreading[] = [];
  #validUntilMs = -Infinity;
  /** The leader that has answered every call since before the last layout arrived, and how long that counts. */
  #leader: EndPoint | undefined;
  #renewedUntilMs = -Infinity;

  constructor(socket: Socket, config: ClusterConfig, own: (theirs: Layout) => Layout) {
    this.#socket = socket;
    this.#config = config;
    this.#own = own;
    socket.onAside((source, bytes) => this.#query?.receive(source, bytes));
    // Overlapping calls keep a query open, which would otherwise go on asking only the nodes that have left.
    this.#unfollow = config.memberList?.follow(() => void (this.#waiting.size > 0 && this.#ask()));
  }

  /** Whether the request `name` may be sent at once. Otherwise ask `objectionTo`. */
  allows(name: string): boolean {
    return performance.now() < this.#validUntilMs && !this.#misreadings.some(({ owner }) => owner === name);
  }

  /**
   * Records that `leader` has answered a call. While its replies follow each other within `validMs`, it has not
   * restarted, so it still runs the same code. A busy client thus saves most questions, and the wait for each.
   */
  answeredBy(leader: EndPoint | undefined): void {
    if (leader === undefined || leader !== this.#leader) this.#renewedUntilMs = -Infinity;
    this.#leader = leader;
    const nowMs = performance.now();
    if (nowMs < this.#validUntilMs)
      this.#validUntilMs = Math.max(this.#validUntilMs, Math.min(nowMs + validMs, this.#renewedUntilMs));
  }

  /** Why the request `name` must not be sent. Calls end in the order in which they were made. */
  async objectionTo(name: string, timeoutMs: number): Promise<Omit<RequestFailure, 'code' | 'details'> | undefined> {
    const failure = await (performance.now() < this.#validUntilMs ? undefined : this.#refresh(timeoutMs));
    const misread = this.#misreadings.find(({ owner }) => owner === name);
    const advice = "Use the cluster's declaration of the service";
    return failure ?? (misread && badArgument(`the cluster declares ${name} differently: ${misread.words}. ${advice}`));
  }

  close(): Promise<void> {
    this.#unfollow?.();
    for (const settle of this.#waiting) settle(closedError(false));
    return this.#socket.close();
  }

  #ask(): void {
    this.#query?.stop();
    const nodes = this.#config.nodes.map(({ address }) => address);
    this.#query = new CodeQuery<Layout>(this.#socket, nodes, 'layout', (layout) => {
      this.#misreadings = misreadings(this.#own(layout ?? {}), layout ?? {});
      this.#validUntilMs = performance.now() + (layout === null ? validWithoutLayoutMs : validMs);
      this.#renewedUntilMs = performance.now() + renewedMsMax;
      for (const settle of this.#waiting) settle();
    });
  }

  #refresh(timeoutMs: number): Promise<RequestFailure | undefined> {
    if (this.#waiting.size === 0) this.#ask();
    return new Promise((resolve) => {
      const timer = setTimeout(() => settle(timedOut(timeoutMs, false)), Math.min(timeoutMs, 2 ** 31 - 1));
      const settle = (failure?: RequestFailure): void => {
        clearTimeout(timer);
        this.#waiting.delete(settle);
        if (this.#waiting.size === 0) this.#query?.stop();
        resolve(failure);
      };
      this.#waiting.add(settle);
    });
  }
}

/** In steps of an eighth, because a connection opens a client for each distinct timeout. */
export const remainingMs = (timeoutMs: number, waitedMs: number): number =>
  Math.ceil(timeoutMs * (1 - Math.min(7, Math.floor((8 * waitedMs) / timeoutMs)) / 8));

/** Opens a check on a socket of its own. Returns `Left` with the reason on failure. */
export type OpenLayoutCheck = (context: { readonly config: ClusterConfig }) => Promise<E.Either<string, LayoutCheck>>;

/** `undefined` if the nodes of `system` do not describe their code. */
export const layoutCheckOf = (service: Definition, system: System): OpenLayoutCheck | undefined => {
  const code = (system as Partial<TypedSystem<ActionTypes & SystemTypes>>).parts?.userCode;
  if (code === undefined) return undefined;
  return async ({ config }) => {
    const opened = await openClientSocket(config.wireName ?? config.system, bootstrapCodec, clientSocketFor(config));
    const layout = (theirs: Layout): Layout => {
      firstVersions.set(config.nodes, firstVersionIn(theirs));
      return requestLayout(serviceFor(config, service), code.requestSchema);
    };
    return E.isLeft(opened) ? opened : E.right(new LayoutCheck(opened.right, config, layout));
  };
};

/** `operations`, in which a request of `api` fails without being sent if the cluster would misread it. */
export const withLayoutCheck = (operations: ClientOperations, api: AnyService, system: System): ClientOperations => {
  const service = definitionOf(api);
  const open = layoutCheckOf(service, system);
  if (open === undefined) return operations;
  const checked = (name: string, operation: ClientOperation): ClientOperation => ({
    ...operation,
    run: async (context) => {
      // The operation itself reports invalid arguments, even if the cluster is down.
      const request = E.tryCatch(() => service.language.parse(askedOf([name, ...context.args])), String);
      if (E.isLeft(request)) return operation.run(context);
      const [{ timeoutMs }, startMs] = [context, performance.now()];
      const objection = await withSharedClient({ ...context, timeoutMs: 0 }, open, (check) =>
        check.objectionTo(name, timeoutMs),
      );
      if (objection === undefined)
        return operation.run({ ...context, timeoutMs: remainingMs(timeoutMs, performance.now() - startMs) });
      const result = toolResultOf(E.left(objection), () => ({}));
      return { ...result, fields: { ...objection, ...result.fields } };
    },
  });
  return Object.fromEntries(
    Object.entries(operations).map(([name, operation]) => [
      name,
      service.requests.has(name) ? checked(name, operation) : operation,
    ]),
  );
};
