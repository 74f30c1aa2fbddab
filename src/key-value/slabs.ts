/**
 * Bounds the memory of the slabs in which a store keeps small values. One surviving value keeps its whole slab alive,
 * so slabs can hold many times what the quota counts. Beyond the limit, each new value gets a buffer of its own.
 */

/** One slab in this many is tracked, because a tracked object survives until a full garbage collection. */
const sampling = 16;

let bytesMax = Infinity;
let liveBytes = 0;
let sample = 0;

const collected = new FinalizationRegistry<number>((bytes) => {
  liveBytes -= bytes;
});

/** Sets the limit for this process. There is none by default. */
export const limitSlabs = (bytes: number): void => {
  bytesMax = bytes;
};

/** Whether the caller may replace a full slab with a new one. If so, the full one counts until it is collected. */
export const mayReplaceSlab = (full: ArrayBuffer): boolean => {
  if (bytesMax === Infinity) return true;
  if (liveBytes >= bytesMax) return false;
  // A fixed stride could miss every surviving slab of a periodic workload.
  sample = (Math.imul(sample, 1_664_525) + 1_013_904_223) >>> 0;
  if (sample < 2 ** 32 / sampling) {
    liveBytes += sampling * full.byteLength;
    collected.register(full, sampling * full.byteLength);
  }
  return true;
};
