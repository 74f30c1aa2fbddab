/**
 * Sets how far the heap grows between full collections. By itself, V8 lets a large heap grow fourfold, and collects a
 * small one after every few large values. V8 still starts each collection, so they remain incremental
 * (docs/memory.md, "Resident memory").
 */
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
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

/** How often V8 looks for a low rate of allocation, to compact the heap and return its free pages. Its default is 8 s. */
const shrinkDelayMs = 2000;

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
  /** Whether the process has been nearly idle since the last call. */
  readonly hasRested: () => boolean;
  /** Calls back after each full collection. */
  readonly onCollected: (listener: () => void) => void;
  readonly setFlag: (flag: string) => void;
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

/** Watches `heap` until the process ends. */
export const watchHeapGrowth = (heap: Heap): void => {
  let live = heap.use();
  let peakBufferBytes = 0;
  let load: Load = 'objects';
  let percent = 0;
  let needsTrim = false;
  heap.onCollected(() => {
    live = heap.use();
    peakBufferBytes = 0;
    needsTrim = percent > 0;
  });
  const check = (): void => {
    const { oldBytes, bufferBytes } = heap.use();
    peakBufferBytes = Math.max(peakBufferBytes, bufferBytes);
    const now = { oldBytes, bufferBytes: peakBufferBytes };
    load = loadOf(live, now) ?? load;
    const wanted = growthPercent(load, live, now);
    if (wanted !== percent) {
      percent = wanted;
      heap.setFlag(`--heap-growing-percent=${percent}`);
      if (percent > 0) heap.setFlag(`--memory-reducer-delay-ms=${shrinkDelayMs}`);
    }
    // Under load, the allocator would soon ask for the same pages again.
    if (!heap.hasRested() || !needsTrim) return;
    needsTrim = false;
    heap.trim();
  };
  setInterval(check, periodMs).unref();
};

/** With less than ample memory, V8 chooses a small growth by itself, and `collectGarbageNear` guards the limit. */
export const limitHeapGrowth = (): void => {
  if (machineBytes() >= ampleBytes && ['heap-growing-percent', 'memory-reducer-delay-ms'].every(isFlagFree))
    watchHeapGrowth(processHeap());
};
