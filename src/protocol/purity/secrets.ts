/**
 * Detects whether a step's result depends on cryptographic randomness. The run whose result the node uses gets real
 * random values. The comparison runs get fixed values that span the range, so that detection does not depend on luck.
 */
import { MapValue } from '../maps/map-value.js';

/** Libraries such as uuid and nanoid fill a buffer of this many bytes or more, and hand them out over later calls. */
export const poolBytesMin = 128;

/** The bytes that a call drew. `randomFillSync` takes an offset and a size, in elements. */
export const bytesIn = (drawn: unknown, [, offset = 0, size]: readonly unknown[]): Uint8Array | undefined => {
  const view = drawn instanceof ArrayBuffer ? new Uint8Array(drawn) : drawn;
  if (!ArrayBuffer.isView(view)) return undefined;
  const unit = (view as Partial<Uint8Array>).BYTES_PER_ELEMENT ?? 1;
  const end = size === undefined ? undefined : (Number(offset) + Number(size)) * unit;
  return new Uint8Array(view.buffer, view.byteOffset, view.byteLength).subarray(Number(offset) * unit, end);
};

const mentions = (result: unknown, text: string): boolean => {
  const parts = new Set([result]);
  for (const part of parts) {
    if (typeof part === 'string' || part instanceof Uint8Array) {
      if (Buffer.from(part).includes(text)) return true;
    } else if (typeof part === 'object' && part !== null)
      for (const entry of part instanceof MapValue ? part : Object.entries(part)) parts.add(entry[0]).add(entry[1]);
  }
  return false;
};

/** The cryptographic random values that one run of a step requested. */
export class Secrets {
  /**
   * The values that the real generator returned, except for buffers that a library fills as a pool (`poolBytesMin`).
   */
  readonly #drawn: (number | string | Uint8Array)[] = [];
  readonly #undo: (() => void)[] = [];

  /** Whether a value was small enough to be a number rather than an ID. */
  get hasNumber(): boolean {
    return this.#drawn.some((value) => typeof value === 'number' || value.length <= 4);
  }

  /**
   * Records a generator call with `args` that returned `real`, and returns the value that the step gets. Without
   * `fraction`, that is `real`. With it, it is the value at that fraction, from 0 to 1, of the generator's range.
   */
  draw(real: unknown, args: readonly unknown[], fraction: number | undefined): unknown {
    const value = typeof real === 'number' || typeof real === 'string' ? real : bytesIn(real, args);
    if (value === undefined || (real === args[0] && value instanceof Uint8Array && value.length >= poolBytesMin))
      return real;
    this.#drawn.push(value);
    if (fraction === undefined) return real;
    if (typeof value === 'string')
      return 'xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx'.replaceAll('x', Math.floor(fraction * 16).toString(16));
    if (typeof value === 'number') {
      const [min, max] = (args[1] === undefined ? [0, args[0]] : args) as readonly [number, number];
      return min + Math.floor(fraction * (max - min));
    }
    const kept = value.slice();
    this.#undo.unshift(() => value.set(kept));
    value.fill(Math.floor(fraction * 256));
    return real;
  }

  /** Puts the real bytes back, because code outside the step may use the same buffer later. */
  restore(): void {
    for (const undo of this.#undo) undo();
  }

  /**
   * Whether `result` may depend on a random value that the module cached, as in `key ??= randomBytes(16)`. The `next`
   * run then requests fewer values and has the same result, although a new process would not. For a UUID, this checks
   * whether `result` contains it. Numbers and bytes cannot be traced, so they are assumed to affect the result.
   */
  mayBeKeptIn(result: unknown, next: Secrets | undefined): boolean {
    if (this.#drawn.length <= (next === undefined ? 0 : next.#drawn.length)) return false;
    return this.#drawn.some((value) => typeof value !== 'string' || mentions(result, value.slice(0, 8)));
  }
}
