/**
 * Tunes V8 for a process that only runs a node (docs/adr/0025-tuning.md). These flags can change
 * at run time, because V8 reads them at each use. Flags that disable all its threads would crash the process.
 */
import { availableParallelism } from 'node:os';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { machineBytes } from '../../../platform/memory.js';

/** The V8 of Node 20, on which the settings below were measured. They do not pay on Node 24. */
const engineVersion = '11.3.';

/**
 * Bytes of bytecode that a function runs before V8 considers optimizing it; 67,584 by default. Much code runs once per
 * step, and a busy durable node takes few steps, so that code would stay unoptimized for many seconds.
 */
const interruptBudget = 12_000;

/**
 * How full the young generation gets before V8 schedules a collection between steps; 80% by default. A collection costs
 * about as much as three unbatched requests, almost regardless of the amount of garbage.
 */
const youngFullPercent = 97;

/** Flags that move garbage collection work to helper threads. On few cores, those compete with the node. */
const helpers = ['parallel-scavenge', 'concurrent-array-buffer-sweeping'];
const fewCores = 2;

/**
 * Bytes of bytecode that V8 may inline into one function; 920 by default. The compiler takes up to half of a new
 * node's CPU time, and on few cores it competes with the node. A much lower limit slows the compiled code.
 */
const inlinedBytesMax = 400;
const inlining = '--max-inlined-bytecode-size-cumulative=';

/** How much a small heap may grow between full collections. By default V8 allows less, and collects more often. */
const roomBytes = 48 * 1024 * 1024;

/** The range of heap growth that V8 would choose by itself. */
const growthPercentMax = 300;
const growthPercentMin = 30;

/** The percentage by which a heap of `liveBytes` may grow. Returns 0 for a large heap, which lets V8 decide. */
export const growthPercentOf = (liveBytes: number): number => {
  const percent = Math.min(Math.floor((100 * roomBytes) / liveBytes), growthPercentMax);
  return percent < growthPercentMin ? 0 : percent;
};

const setGrowth = (): void => {
  setFlagsFromString(`--heap-growing-percent=${growthPercentOf(getHeapStatistics().used_heap_size)}`);
  fullCollections.register({}, undefined);
};

/** Calls `setGrowth` after each full collection. Minor collections do not trigger finalizers. */
const fullCollections = new FinalizationRegistry<undefined>(setGrowth);

/**
 * Without this flag, the V8 of Node 24 starts a full collection after every 64 MB of new buffers, although a minor one
 * would free nearly all of them. With values of 1 MB, those collections take half of a node's CPU time.
 * With less memory than `bytesMin`, a node needs them to stay within its limit.
 */
const buffersInHeapLimit = {
  flag: 'external-memory-accounted-in-global-limit',
  engineVersion: '13.6.',
  bytesMin: 2 ** 31,
};

/** Applies the settings to this process, except those given on Node's command line. */
export const tuneEngine = (cores = availableParallelism(), memoryBytes: number = machineBytes()): void => {
  const isGiven = (name: string): boolean => process.execArgv.some((arg) => arg.replaceAll('_', '-').includes(name));
  const hasRoom = memoryBytes >= buffersInHeapLimit.bytesMin;
  if (hasRoom && process.versions.v8.startsWith(buffersInHeapLimit.engineVersion) && !isGiven(buffersInHeapLimit.flag))
    setFlagsFromString(`--${buffersInHeapLimit.flag}`);
  if (!process.versions.v8.startsWith(engineVersion)) return;
  if (!isGiven('--interrupt-budget=')) setFlagsFromString(`--interrupt-budget=${interruptBudget}`);
  if (!isGiven('--minor-gc-task-trigger=')) setFlagsFromString(`--minor-gc-task-trigger=${youngFullPercent}`);
  if (cores <= fewCores) for (const name of helpers) if (!isGiven(name)) setFlagsFromString(`--no-${name}`);
  if (cores <= fewCores && !isGiven(inlining)) setFlagsFromString(`${inlining}${inlinedBytesMax}`);
  if (!isGiven('--heap-growing-percent=')) setGrowth();
};
