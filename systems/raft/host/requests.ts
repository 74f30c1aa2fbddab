/** The requests of a replica, from their arrival to their batch (README.md, "The engine" and "What the host adds"). */
import type { ActionRecord, EndPoint } from '../../../src/host/index.js';
import {
  bytesOfRequest,
  fittingCount,
  HeldRequests,
  hasRoom,
  keyOf,
  PositionQueue,
  type ServiceHost,
} from '../../../src/replication/host/index.js';
import {
  batchCodec,
  isOfClient,
  measuredSince,
  measuredVersion,
  type Request,
  type View,
  viewOf,
} from '../../../src/replication/shared/index.js';
import type { Parameters, RaftMessage } from '../shared/replica.js';
import type { Consensus } from './consensus.js';

/** The library's half of a replica. */
export type Service = ServiceHost<RaftMessage, Parameters>;

/** The leader hint for clients; `undefined` if no member is known to lead. */
export const viewIn = ({ cluster, members }: Service, { server }: Consensus): View | undefined => {
  const index = server.leader === null ? undefined : cluster.indexOf.get(server.leader);
  return index === undefined ? undefined : viewOf(members.current.configuration, server.term, index);
};

/** Sends `clients` to the leader, if another member is known to lead. */
export const redirect = (service: Service, consensus: Consensus, clients: Iterable<EndPoint>): void => {
  const view = viewIn(service, consensus);
  if (view === undefined || consensus.server.lead !== null) return;
  for (const client of clients) service.scope.send(client, { tag: 'redirect', view });
};

const redirecting: ActionRecord = { action: 'redirect' };

/** The queue of requests. */
export class Requests {
  queue: PositionQueue<Request>;
  /** The requests that were queued in this term and are not executed. It only serves to recognize retries. */
  readonly #inFlight = new HeldRequests();
  #term = 0;
  readonly #service: Service;
  readonly #consensus: Consensus;

  constructor(service: Service, consensus: Consensus) {
    this.queue = new PositionQueue(service.cluster.sizes.queueUnusedMax, bytesOfRequest);
    this.#service = service;
    this.#consensus = consensus;
  }

  hasRoomFor(request: Request): boolean {
    return hasRoom(this.#service.cluster.parameters, this.queue.length, this.queue.bytes, bytesOfRequest(request));
  }

  /** Queues `request` if there is room. Returns false, and does nothing, if it is already in flight. */
  offer(request: Request): boolean {
    const { term } = this.#consensus.server;
    // A later leader may have replaced this one's entries, so their retries must get through.
    if (term !== this.#term) this.#inFlight.clear();
    this.#term = term;
    const key = keyOf(request, this.#service.cluster.parameters.sessionWindow);
    if (this.#consensus.server.lead === null && this.queue.length === 0) this.#inFlight.clear();
    if (this.#inFlight.get(key) !== undefined) return false;
    if (!this.hasRoomFor(request)) return true;
    this.#inFlight.set(key, request);
    this.#service.scope.touch('requests.queue', this.queue.push(request));
    return true;
  }

  executed(requests: readonly Request[]): void {
    if (this.#inFlight.size === 0) return;
    const { sessionWindow } = this.#service.cluster.parameters;
    for (let i = 0; i < requests.length; i++) this.#inFlight.delete(keyOf(requests[i] as Request, sessionWindow));
  }

  /** Empties the queue, and returns what it held. */
  clear(): readonly Request[] {
    this.#inFlight.clear();
    return this.#take(this.queue.length);
  }

  /**
   * Action `redirect`. A follower whose leader has missed a heartbeat keeps its requests: it may be elected soon, and
   * their clients then need not wait for their next retry.
   */
  redirect(): void {
    const { leader, lead, now, heardMs, parameters } = this.#consensus.server;
    if (this.queue.length === 0 || leader === null || lead !== null) return;
    if (now - heardMs > 2 * parameters.heartbeatPeriodMs) return;
    this.#service.scope.record(redirecting);
    const clients = new Set<EndPoint>();
    for (const request of this.clear()) if (isOfClient(request)) clients.add(request.client);
    redirect(this.#service, this.#consensus, clients);
  }

  /** Action `propose`. */
  propose(): boolean {
    const { server, membership, replication } = this.#consensus;
    const { parameters } = this.#service.cluster;
    const uncommitted = server.log.last - server.commit;
    if (this.queue.length === 0 || uncommitted >= parameters.pipelineMax || !membership.mayPropose) return false;
    const count = fittingCount(this.queue, parameters);
    // A batch costs every replica a step and a sync, however small it is. So a small one waits behind many requests.
    const isPartial = count === this.queue.length && count < parameters.batchRequestsMax;
    if (isPartial && uncommitted > 0 && this.#inFlight.size > 2 * count + parameters.pipelineMax) return false;
    this.#service.scope.record({ action: 'propose', witness: count });
    const measured =
      this.#service.members.version >= measuredVersion ? measuredSince(server.lastBatch, server.now) : undefined;
    replication.append(batchCodec.encode({ stamp: replication.stamp, measured, requests: this.#take(count) }), null);
    return true;
  }

  #take(count: number): Request[] {
    const { first } = this.queue;
    for (let i = 0; i < count; i++) this.#service.scope.touch('requests.queue', first + i);
    return this.queue.take(count);
  }
}
