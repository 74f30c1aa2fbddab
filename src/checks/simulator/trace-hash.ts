/** Hashes every step of every node, in order, to detect runs that differ. */
import { createHash, type Hash } from 'node:crypto';
import type { StepRecord } from '../../host/step/step-io.js';
import type { EndPoint } from '../../spec/endpoint.js';

const mixed = (sum: number, value: number): number => Math.imul(sum ^ value, 0x01000193);

/** An incremental SHA-256 hash of steps. */
export class TraceHash {
  readonly #hash: Hash = createHash('sha256');
  #checksum: number | undefined;

  /** Takes in a step at its simulated time, with everything that it received, read, sent and did. */
  add<W>(me: EndPoint, record: StepRecord<W>, nowMs: number): void {
    this.#hash.update(`${me} ${record.step} ${nowMs} ${JSON.stringify(record.actions)}`);
    for (const event of record.events) {
      this.#hash.update(event.tag);
      if ('bytes' in event) this.#hash.update(event.bytes);
      if (event.tag === 'send') this.#hash.update(event.target);
      if (event.tag === 'receive') this.#hash.update(event.source);
      if (event.tag === 'clock') this.#hash.update(String(event.timeMs));
    }
  }

  /** A much cheaper `add`, for light runs: a 32-bit FNV-1a checksum of a step's time, size and sent messages. */
  addSends<W>({ events, actions }: StepRecord<W>, nowMs: number): void {
    let sum = mixed(mixed(this.#checksum ?? 0x811c9dc5, nowMs * 1024), actions.length);
    for (const event of events)
      if (event.tag === 'send') for (let i = 0; i < event.bytes.length; i++) sum = mixed(sum, event.bytes[i] as number);
    this.#checksum = sum;
  }

  /** The hash in hexadecimal. Afterwards nothing can be added. */
  digest(): string {
    if (this.#checksum !== undefined) this.#hash.update(String(this.#checksum));
    return this.#hash.digest('hex');
  }
}
