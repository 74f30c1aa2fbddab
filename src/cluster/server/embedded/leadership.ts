/** Tells a program whether its node leads. */

import type { LocalService } from '../../../client/local-service.js';
import { quorumOf } from '../../../node/bootstrap/quorum.js';
import type { ServedNode } from '../../../operations/real-node/serve.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';

type Listener = (isLeader: boolean) => void;

const lookMs = 50;
const electionMsMax = 5000;

/** Follows one node, from `start` to `stop`. */
export class Leadership {
  readonly #listeners = new Set<Listener>();
  #isLeader = false;
  #timer: NodeJS.Timeout | undefined;
  #election: Promise<LocalService | undefined> | undefined;

  get isLeader(): boolean {
    return this.#isLeader;
  }

  subscribe(listener: Listener): () => void {
    this.#listeners.add(listener);
    if (this.#isLeader) this.#notify(listener, true);
    return () => void this.#listeners.delete(listener);
  }

  /** `refusesEmptyRequests`: an empty request is known to change nothing in the cluster's application. */
  start(node: ServedNode, me: EndPoint, refusesEmptyRequests: boolean): void {
    this.#timer = setInterval(() => {
      const { health, peers } = node.observed();
      const leader = health?.leader;
      const hasQuorum = quorumOf(me, health, peers).isReached;
      this.#set(hasQuorum && leader?.address === me);
      const isLeaderDown = peers.some(({ address, answers }) => address === leader?.address && !answers);
      if (isLeaderDown && hasQuorum && refusesEmptyRequests && this.#listeners.size > 0)
        this.#election ??= this.#elect(node);
    }, lookMs);
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    this.#set(false);
    await this.#endElection();
  }

  /** IronRSM suspects a leader only while a request waits. If only the leader's program makes requests, none would. */
  async #elect(node: ServedNode): Promise<LocalService | undefined> {
    const opened = await node.openService?.(electionMsMax, () => ({}));
    if (opened === undefined || E.isLeft(opened)) return undefined;
    opened.right.service.request(new Uint8Array(), false, () => void this.#endElection());
    return opened.right.service;
  }

  async #endElection(): Promise<void> {
    const election = this.#election;
    this.#election = undefined;
    await (await election)?.close();
  }

  #set(isLeader: boolean): void {
    if (isLeader === this.#isLeader) return;
    this.#isLeader = isLeader;
    for (const listener of this.#listeners) this.#notify(listener, isLeader);
  }

  /** A listener that throws must not interrupt the node. */
  #notify(listener: Listener, isLeader: boolean): void {
    queueMicrotask(() => this.#listeners.has(listener) && listener(isLeader));
  }
}
