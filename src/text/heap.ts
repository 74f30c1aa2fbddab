/** Stops a reader before its file fills the heap, at which V8 would abort the process. */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { TextError } from './text-error.js';

const MiB = 2 ** 20;

/** The part of the heap's limit that only young objects can use. */
const youngBytes = 48 * MiB;

/**
 * Shares of the free heap. Above the first, garbage is collected, and the contents may then take the second. The rest
 * is for copies: a string has three while it is parsed, and the caller converts what was read.
 */
const [collectShare, contentsShare] = [0.3, 0.25];

const usedBytes = (): number => getHeapStatistics().used_heap_size;

/** Returns a check to call while a file's contents are built up. It throws a `TextError` if they grow too large. */
const heapGuard = (): (() => void) => {
  const { heap_size_limit: total, used_heap_size: before } = getHeapStatistics();
  const limit = Math.max(total - youngBytes, total / 2);
  // Much of what was in use may be garbage.
  const free = Math.max(limit - before, limit / 2);
  return () => {
    if (usedBytes() - before < collectShare * free) return;
    setFlagsFromString('--expose-gc');
    runInNewContext('gc()');
    if (usedBytes() - before < contentsShare * free) return;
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
