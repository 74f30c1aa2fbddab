/** How much a process can store, by its heap limit (docs/memory.md). */
import { getHeapStatistics } from 'node:v8';

const mebibyte = 2 ** 20;

/** The node's code, sessions and recent log. */
const reservedBytes = 48 * mebibyte;

/**
 * The host and the judge each have a copy of the data, and a state transfer builds two more. The fifth share is for
 * the old entries that a checkpoint keeps alive, and for the garbage collector.
 */
const shares = 5;

/** V8's heap limit includes the young generation, which holds no lasting data, and whose limit V8 does not report. */
const oldSpaceBytes = (heapLimitBytes: number, nodeOptions: string): number => {
  const mebibytes = Number([...nodeOptions.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1] ?? 0);
  if (mebibytes > 0) return Math.min(heapLimitBytes, mebibytes * mebibyte);
  return heapLimitBytes - Math.min(heapLimitBytes / 4, 192 * mebibyte);
};

/** The default of `--max-memory`, in bytes. */
export const defaultMemoryLimit = (
  heapLimitBytes: number = getHeapStatistics().heap_size_limit,
  nodeOptions: string = [process.env.NODE_OPTIONS, ...process.execArgv].join(' '),
): number => Math.max(mebibyte, Math.floor((oldSpaceBytes(heapLimitBytes, nodeOptions) - reservedBytes) / shares));
