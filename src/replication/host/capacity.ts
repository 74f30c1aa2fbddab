/** Limits the held requests by count and by size (README.md, "Admission"). */
import { TurnoverMap } from '../../host/turnover-map.js';
import type { ServiceParameters } from '../shared/configuration.js';
import type { Request } from '../shared/messages.js';

/** Bytes of a request's value, or of a command's payload. */
export const bytesOfRequest = (request: Request): number => {
  if (request.tag === 'execute') return request.value.length;
  return request.tag === 'upgrade' ? (request.bytes?.length ?? 0) : 0;
};

/** Whether a table of `count` values, totaling `bytes`, has room for another of `length` bytes. */
export const hasRoom = (parameters: ServiceParameters, count: number, bytes: number, length: number): boolean => {
  const { requestsHeldMax, heldBytesMax } = parameters;
  if (count >= requestsHeldMax) return false;
  return bytes < heldBytesMax || length * requestsHeldMax <= heldBytesMax;
};

/** Requests by key, and the bytes of their values. */
export class HeldRequests extends TurnoverMap<number | string, Request> {
  #bytes = 0;

  // Not simulated: only IronRSM calls this.
  get bytes(): number {
    return this.#bytes;
  }

  override set(key: number | string, request: Request): void {
    this.#bytes += bytesOfRequest(request) - this.#bytesAt(key);
    super.set(key, request);
  }

  override delete(key: number | string): boolean {
    this.#bytes -= this.#bytesAt(key);
    return super.delete(key);
  }

  override clear(): void {
    this.#bytes = 0;
    super.clear();
  }

  #bytesAt(key: number | string): number {
    const held = this.get(key);
    return held === undefined ? 0 : bytesOfRequest(held);
  }
}
