/** Checks the reads that a service's leader answers outside its steps, which the spec therefore does not see. */
import type { Definition } from '../../../services/definition.js';
import { textOf } from '../../../services/machine.js';
import type { Readings } from '../../../services/readings.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Stamp } from '../../effects/link.js';
import type { Store } from '../../effects/store.js';
import type { Message } from '../../shared/messages.js';
import { operationsIn, readName } from '../../spec.js';
import type { AnsweredRead } from './log-order.js';
import { repliesToRead, shownReplies } from './service-model.js';

/** The store from a batch on, until the next one that changes it. */
interface Committed {
  readonly store: Store;
  /** The number of batches up to it. */
  readonly opn: number;
}

interface Answer {
  readonly client: EndPoint;
  readonly message: Message<'answer'>;
  readonly reply: Uint8Array;
  readonly readings: Readings;
  /** That of the leader's replica when the answer left. */
  readonly stamp: Stamp;
}

export const stampOrder = (a: Stamp, b: Stamp): number => a.epoch - b.epoch || a.link - b.link;

export class ServiceReads {
  readonly #latest: Definition;
  readonly #committed: Committed[] = [];
  /** Each read's operations, and the index of the last committed state when it first reached a node. */
  readonly #asked = new Map<string, { readonly value: Uint8Array; readonly from: number }>();
  readonly #answers: Answer[] = [];

  constructor(latest: Definition) {
    this.#latest = latest;
  }

  committed(store: Store, opn: number): void {
    if (store !== this.#committed.at(-1)?.store) this.#committed.push({ store, opn });
  }

  arrived(client: EndPoint, message: Message<'read'>): void {
    const from = Math.max(0, this.#committed.length - 1);
    this.#asked.getOrInsert(readName(client, message), { value: message.value, from });
  }

  answered(client: EndPoint, message: Message<'answer'>, readings: Readings, stamp: Stamp): void {
    if (message.value !== null) this.#answers.push({ client, message, reply: message.value, readings, stamp });
  }

  /**
   * Each answer must be that of a state which was committed between the read's arrival and the answer. This waits for
   * the end of the run, because the checks see a step only once it is on disk.
   */
  judge(onRead: (read: AnsweredRead) => void): Check {
    const last = this.#committed.at(-1)?.store;
    for (const { client, message, reply, readings, stamp } of this.#answers.splice(0)) {
      const name = readName(client, message);
      const { value, from } = this.#asked.get(name) ?? { value: new Uint8Array(), from: 0 };
      const operations = operationsIn(value);
      const found = shownReplies(operationsIn(reply));
      const repliesOn = ({ store }: Committed): readonly string[] =>
        repliesToRead(this.#latest, store, operations, readings.again());
      const possible = this.#committed.slice(from).filter(({ store }, i) => i === 0 || stampOrder(store, stamp) <= 0);
      const read = possible.find((one) => String(repliesOn(one)) === String(found));
      if (read !== undefined) onRead({ client, name, value, reply, opn: read.opn });
      else if (last !== undefined && stampOrder(last, stamp) >= 0)
        return violated('INVARIANT', 'a read sees a state that was committed while its client waited', {
          client,
          read: operations.map(textOf),
          found,
          expected: possible.slice(0, 1).flatMap(repliesOn),
        });
    }
    return holds;
  }
}
