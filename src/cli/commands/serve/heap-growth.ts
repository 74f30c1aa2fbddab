/**
 * Sets how far the heap grows between full collections. By itself, V8 lets a large heap grow fourfold, and collects a
 * small one after every few large values. At rest, a large heap shrinks. All collections are incremental
 * (docs/nodes.md, "Resident memory").
 */
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { beginShrinking } from '../../../platform/heap.js';
import { machineBytes } from '../../../platform/memory.js';
import { ampleBytes, isFlagFree, loadTrim } from './garbage.js';

const mebibyte = 2 ** 20;

const periodMs = 250;

/** A smaller old generation is left to V8. */
const largeBytes = 96 * mebibyte;

/** The growth that is worth a full collection: a share of the live data, but at least some bytes. */
const growths = {
  objects: { share: 1 / 3, bytesMin: 64 * mebibyte },
  // Buffers count toward the same limit. V8 starts a minor collection, which frees most of them, only after 64 MiB.
  buffers: { share: 1, bytesMin: 128 * mebibyte },
} as const;

/** Less growth says nothing about the load. A buffer's bytes count a quarter. */
const evidenceBytes = 4 * mebibyte;
const bufferWeight = 1 / 4;

/** At rest, a large heap shrinks if its pages have grown by this much. V8 waits for up to 30 s before it does that. */
const shrinkBytesMin = 64 * mebibyte;
const restingChecksMin = 4;

/** The checks between two shrinks. Otherwise each short burst of writes could cost a full collection. */
const shrinkChecksMin = 120;

/** A node rests while its event loop is busy for less than this share of the time. */
const restingShare = 0.1;

/** The bytes in use, including garbage. */
export interface HeapUse {
  readonly oldBytes: number;
  readonly bufferBytes: number;
}

/** The measurements of a process, and its controls. */
export interface Heap {
  readonly use: () => HeapUse;
  /** The size of the heap's pages, including their free space. */
  readonly pageBytes: () => number;
  /** Whether the process has been nearly idle since the last call. */
  readonly hasRested: () => boolean;
  /** Calls back after each full collection. */
  readonly onCollected: (listener: () => void) => void;
  readonly setFlag: (flag: string) => void;
  readonly beginShrinking: () => void;
  /** Returns the pages of freed buffers to the operating system. */
  readonly trim: () => void;
}

/** Kept here, because a registry that is itself collected never calls back. */
const registries = new Set<FinalizationRegistry<undefined>>();

const processHeap = (): Heap => {
  let lastLoad = performance.eventLoopUtilization();
  let trim: ReturnType<typeof loadTrim>;
  return {
    use: () => ({
      oldBytes: getHeapSpaceStatistics()
        .filter(({ space_name: name }) => !name.startsWith('new_'))
        .reduce((sum, space) => sum + space.space_used_size, 0),
      bufferBytes: getHeapStatistics().external_memory,
    }),
    pageBytes: () => getHeapStatistics().total_heap_size,
    hasRested: () => {
      const before = lastLoad;
      lastLoad = performance.eventLoopUtilization();
      return performance.eventLoopUtilization(lastLoad, before).utilization < restingShare;
    },
    onCollected: (listener) => {
      // Minor collections leave the targets of a registry alone.
      const registry = new FinalizationRegistry<undefined>(() => {
        registry.register({}, undefined);
        listener();
      });
      registry.register({}, undefined);
      registries.add(registry);
    },
    setFlag: (flag) => setFlagsFromString(flag),
    beginShrinking,
    trim: () => {
      trim ??= loadTrim();
      trim?.(0);
    },
  };
};

type Load = keyof typeof growths;

/** What has mainly grown since the last full collection, if that is clear yet. */
const loadOf = (live: HeapUse, now: HeapUse): Load | undefined => {
  const objects = now.oldBytes - live.oldBytes;
  const buffers = bufferWeight * (now.bufferBytes - live.bufferBytes);
  if (Math.max(objects, buffers) < evidenceBytes) return undefined;
  return buffers > objects ? 'buffers' : 'objects';
};

/** The growth to allow after the next full collection. With 0, V8 decides. */
const growthPercent = (load: Load, live: HeapUse, now: HeapUse): number => {
  if (load === 'objects' && now.oldBytes < largeBytes) return 0;
  const { share, bytesMin } = growths[load];
  // V8 applies the percentage to what the next collection leaves. Under large values, that is nearly all there is now.
  const { oldBytes } = load === 'buffers' ? now : live;
  return Math.round(100 * Math.max(share, bytesMin / oldBytes));
};

/** Returns a check that adjusts V8's limit to the load. */
const growthCheck = (heap: Heap): (() => void) => {
  let live = heap.use();
  let peakBufferBytes = 0;
  let load: Load = 'objects';
  let percent = 0;
  heap.onCollected(() => {
    live = heap.use();
    peakBufferBytes = 0;
  });
  return () => {
    const { oldBytes, bufferBytes } = heap.use();
    peakBufferBytes = Math.max(peakBufferBytes, bufferBytes);
    const now = { oldBytes, bufferBytes: peakBufferBytes };
    load = loadOf(live, now) ?? load;
    const wanted = growthPercent(load, live, now);
    if (wanted !== percent) heap.setFlag(`--heap-growing-percent=${wanted}`);
    percent = wanted;
  };
};

/** Returns a check that gives memory back at rest. Under load, the node would soon ask for the same pages again. */
const restCheck = (heap: Heap): (() => void) => {
  let leastPageBytes = 0;
  let restingChecks = 0;
  let checksSinceShrink = Infinity;
  let needsTrim = false;
  heap.onCollected(() => {
    // Loading the allocator's call is not worth it for a node that has never been large.
    needsTrim = leastPageBytes > 0;
  });
  return () => {
    const pageBytes = heap.pageBytes();
    leastPageBytes = Math.min(leastPageBytes, pageBytes);
    restingChecks = heap.hasRested() ? restingChecks + 1 : 0;
    checksSinceShrink++;
    if (restingChecks < restingChecksMin) return;
    if (needsTrim) heap.trim();
    needsTrim = false;
    const isDue = checksSinceShrink >= shrinkChecksMin && pageBytes - leastPageBytes >= shrinkBytesMin;
    if (!isDue || heap.use().oldBytes < largeBytes) return;
    heap.beginShrinking();
    // The collection lowers this again when it ends.
    leastPageBytes = pageBytes;
    checksSinceShrink = 0;
  };
};

/** Watches `heap` until the process ends. */
export const watchHeapGrowth = (heap: Heap): void => {
  const checks = [growthCheck(heap), restCheck(heap)];
  setInterval(() => {
    for (const check of checks) check();
  }, periodMs).unref();
};

/** With less than ample memory, V8 chooses a small growth by itself, and `collectGarbageNear` guards the limit. */
export const limitHeapGrowth = (): void => {
  if (machineBytes() >= ampleBytes && ['heap-growing-percent', 'memory-saver-mode'].every(isFlagFree))
    watchHeapGrowth(processHeap());
};
