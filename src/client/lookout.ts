/** How a client that asks for little, or nothing, hears of other servers before the last one that it knows has left. */
import type { EndPoint } from '../spec/endpoint.js';

/** The time between two looks, where the caller does not say. */
export const lookMsDefault = 10_000;

/** Whom to ask who the servers are: one after the other, so that many clients burden none of them much. */
export class Lookout {
  #turn = 0;
  #isAnswered = true;

  /** One of `serving`; all of `known` where the last look had no answer. */
  next(serving: readonly EndPoint[], known: readonly EndPoint[]): readonly EndPoint[] {
    const one = this.#isAnswered ? serving[this.#turn++ % serving.length] : undefined;
    this.#isAnswered = false;
    return one === undefined ? known : [one];
  }

  /** A server said who they are. */
  answered(): void {
    this.#isAnswered = true;
  }
}
