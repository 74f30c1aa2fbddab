/** Finds lost requests and replies before their retry is due (README.md, "What clients add"). */
import { largeRequestBytes } from '../../network/links.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Pending, Window } from './pending.js';

/** The requests of one client that a later one has overtaken. */
export class Overtaken {
  #window: Window | undefined;
  /** Lower seqnos were looked at before. Each request is repeated only once, because the replica may be overloaded. */
  #next = 0;

  /** The requests that went to `replica` before the one that it has just answered, and still have no reply. */
  by(window: Window, answered: Pending, replica: EndPoint): readonly Pending[] {
    const from = Math.max(window.floor, window === this.#window ? this.#next : 0);
    this.#window = window;
    this.#next = Math.max(from, answered.seqno + 1);
    const overtaken: Pending[] = [];
    for (let seqno = from; seqno < answered.seqno; seqno++) {
      const pending = window.get(seqno);
      // A large request may just be slower, and the transport repairs its losses.
      if (pending?.target === replica && pending.value.length <= largeRequestBytes) overtaken.push(pending);
    }
    return overtaken;
  }
}
