/** The datagrams that wait for room in the kernel's send buffer. Destinations take turns, so none delays another. */

/** A queue for each destination, under one limit. */
export class UnsentQueues<D> {
  readonly #sizeMax: number;
  /** In the order of their next turn. None is empty. */
  readonly #queues = new Map<string, D[]>();
  #size = 0;

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  get size(): number {
    return this.#size;
  }

  has(destination: string): boolean {
    return this.#queues.has(destination);
  }

  /** Above the limit, it removes and returns the newest datagram of the longest queue. */
  push(destination: string, datagram: D): D | undefined {
    const own = this.#queues.get(destination) ?? [];
    this.#queues.set(destination, own);
    own.push(datagram);
    if (++this.#size <= this.#sizeMax) return undefined;
    let longest = { destination, queue: own };
    for (const [other, queue] of this.#queues)
      if (queue.length > longest.queue.length) longest = { destination: other, queue };
    if (longest.queue.length === 1) this.#queues.delete(longest.destination);
    this.#size--;
    return longest.queue.pop();
  }

  /** Offers one datagram of each destination in turn, until `take` refuses one. `take` may call `push`. */
  drain(take: (datagram: D) => boolean): void {
    // A map's iterator also visits the keys that are set again during the loop.
    for (const [destination, queue] of this.#queues) {
      const datagram = queue.shift() as D;
      this.#size--;
      this.#queues.delete(destination);
      if (queue.length > 0) this.#queues.set(destination, queue);
      if (take(datagram)) continue;
      this.#queues.set(destination, [datagram, ...(this.#queues.get(destination) ?? [])]);
      this.#size++;
      return;
    }
  }
}
