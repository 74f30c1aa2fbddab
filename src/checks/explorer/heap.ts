/** How full this thread's JavaScript heap is. */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** The part of the heap's limit that only young objects can use. */
const youngBytes = 48 * 2 ** 20;

/** The heap bytes available to long-lived objects. */
export const heapBytesMax = (): number => {
  const limit = getHeapStatistics().heap_size_limit;
  return Math.max(limit - youngBytes, limit / 2);
};

/** The fraction of `heapBytesMax` that is in use, including garbage. */
export const heapShare = (): number => getHeapStatistics().used_heap_size / heapBytesMax();

let collectGarbage: (() => void) | undefined;

/** Whether a search must stop. The margin is wide, because V8 aborts the process if a large map cannot double. */
export const isHeapFull = (): boolean => {
  if (heapShare() <= 0.75) return false;
  if (collectGarbage === undefined) {
    setFlagsFromString('--expose-gc');
    collectGarbage = runInNewContext('gc') as () => void;
  }
  collectGarbage();
  // The second threshold is lower, so that a nearly full heap is not collected again after every slice of work.
  return heapShare() > 0.65;
};
