/**
 * Works around a deadlock in `process.exit`, seen on Node 24. It joins V8's compiler threads. If the heap is at its
 * allocation limit, such a thread waits for a collection, which only the exiting thread could run.
 */
import { collectGarbage, usedHeapBytes } from './heap.js';

/** V8 lets a heap exceed its limit by 32 MiB, so a smaller heap is safe. */
const heapBytesMin = 24 * 2 ** 20;

/** A larger heap may exceed its limit by more than the young generation holds, and its collection is slow. */
const heapBytesMax = 512 * 2 ** 20;

/** Makes the process collect garbage when it exits, which sets a new limit with room for the compiler's last jobs. */
export const preventHangAtExit = (): void => {
  process.on('exit', () => {
    const bytes = usedHeapBytes();
    if (bytes > heapBytesMin && bytes < heapBytesMax) collectGarbage();
  });
};
