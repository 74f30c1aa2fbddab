/** Member discovery: lets a mostly idle client learn of new servers before all those that it knows have left. */
import type { EndPoint } from '../spec/endpoint.js';

/** The default interval between membership polls. */
export const lookMsDefault = 10_000;

/** Chooses the server for each membership poll, round-robin to spread the load. */
export class MemberDiscovery {
  #turn = 0;
  #isAnswered = true;

  /** Returns the next server of `serving`, or all of `known` if `asksAll` or the last poll got no reply. */
  next(serving: readonly EndPoint[], known: readonly EndPoint[], asksAll = false): readonly EndPoint[] {
    const one = this.#isAnswered && !asksAll ? serving[this.#turn++ % serving.length] : undefined;
    this.#isAnswered = false;
    return one === undefined ? known : [one];
  }

  /** Records a reply to the last poll. */
  answered(): void {
    this.#isAnswered = true;
  }
}
