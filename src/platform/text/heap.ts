/** Stops a reader before its file fills the heap, at which V8 would abort the process. */
import { collectGarbage, oldSpaceBytes, usedHeapBytes } from '../heap.js';
import { TextError } from './text-error.js';

const MiB = 2 ** 20;

/**
 * Shares of the free heap. Above the first, garbage is collected, and the contents may then take the second. The rest
 * is for copies: a string has three while it is parsed, and the caller converts what was read.
 */
const [collectShare, contentsShare] = [0.3, 0.25];

/** Returns a check to call while a file's contents are built up. It throws a `TextError` if they grow too large. */
const heapGuard = (): (() => void) => {
  const before = usedHeapBytes();
  const limit = oldSpaceBytes();
  // Much of what was in use may be garbage.
  const free = Math.max(limit - before, limit / 2);
  return () => {
    if (usedHeapBytes() - before < collectShare * free) return;
    collectGarbage();
    if (usedHeapBytes() - before < contentsShare * free) return;
    const megabytes = Math.round(limit / MiB);
    throw new TextError(
      undefined,
      `the contents do not fit a heap of ${megabytes} MB; set NODE_OPTIONS=--max-old-space-size=${4 * megabytes}`,
    );
  };
};

/** The chunks of a file, with that check before each. */
export function* withinHeap<T>(chunks: Iterable<T>): Generator<T, undefined> {
  const check = heapGuard();
  for (const chunk of chunks) {
    check();
    yield chunk;
  }
}
