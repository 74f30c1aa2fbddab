/** The IPC channel on which a node reports its readiness and counters to its parent process. */

import type { NodeStats } from '../../operations/real-node/serve.js';
import type { ProblemCode } from '../../platform/problem.js';
import type { EndPoint } from '../../spec/endpoint.js';

/** A message from a node to its parent. */
export type NodeMessage =
  | { readonly tag: 'ready'; readonly node: string; readonly address: EndPoint }
  | { readonly tag: 'stats'; readonly stats: NodeStats }
  | { readonly tag: 'cannotStart'; readonly code: ProblemCode }
  /** The last message: the node has closed its socket. */
  | { readonly tag: 'stopped'; readonly stats: NodeStats | undefined };

/** The parent's request for a `stats` message. */
export const statsRequest = 'stats';

/** Has the effect of SIGTERM. Windows cannot deliver that signal, and kills the process instead. */
export const stopRequest = 'stop';

/** The node's handlers for its parent's requests. */
export interface ParentEvents {
  readonly stats: () => NodeStats | undefined;
  /** Called when the parent disconnects, so that the node does not outlive it. */
  readonly stop: () => void;
}

/** The channel to the parent; without one, every call does nothing. */
export class Parent {
  /**
   * Starts handling the parent's messages. Call it only for a running node, because the listeners are never removed.
   */
  listen(events: ParentEvents): void {
    if (process.send === undefined) return;
    process.on('message', (message) => {
      if (message === stopRequest) process.emit('SIGTERM', 'SIGTERM');
      if (message !== statsRequest) return;
      const stats = events.stats();
      if (stats !== undefined) this.#send({ tag: 'stats', stats });
    });
    process.on('disconnect', events.stop);
    if (!process.connected) events.stop();
  }

  /** Reports that the node is ready. */
  ready(node: string, address: EndPoint): void {
    this.#send({ tag: 'ready', node, address });
  }

  /** Reports the code of the problem for which the node is about to exit. */
  cannotStart(code: ProblemCode): void {
    this.#send({ tag: 'cannotStart', code });
  }

  /** Sends the final counters and disconnects, so that the channel no longer keeps the process alive. */
  async farewell(stats: NodeStats | undefined): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#send({ tag: 'stopped', stats }, resolve);
    });
    if (process.connected) process.disconnect?.();
  }

  #send(message: NodeMessage, sent: () => void = () => undefined): void {
    if (process.send === undefined || !process.connected) sent();
    else process.send(message, undefined, undefined, () => sent());
  }
}
