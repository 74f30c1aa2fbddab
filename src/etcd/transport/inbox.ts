/** Collects the bytes of a call's requests. */

const nothing: Buffer = Buffer.alloc(0);

/** One growing buffer. A list of chunks would keep the socket's whole read buffer alive for each small chunk. */
export class Inbox {
  #buffer = nothing;
  #start = 0;
  #end = 0;

  get length(): number {
    return this.#end - this.#start;
  }

  /** A view of the unread bytes. They are never overwritten. */
  get bytes(): Buffer {
    return this.#buffer.subarray(this.#start, this.#end);
  }

  add(chunk: Buffer): void {
    if (this.#end + chunk.length > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(2 * this.length + chunk.length);
      this.#end = this.#buffer.copy(larger, 0, this.#start, this.#end);
      this.#start = 0;
      this.#buffer = larger;
    }
    this.#buffer.set(chunk, this.#end);
    this.#end += chunk.length;
  }

  /** Drops the first bytes. */
  skip(length: number): void {
    this.#start += length;
    if (this.length > 0) return;
    this.#buffer = nothing;
    this.#start = this.#end = 0;
  }
}
