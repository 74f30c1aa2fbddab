/**
 * Settings of V8 for a process that is a node and nothing else (docs/adr/0025-what-a-durable-request-costs.md).
 * It reads each anew for every decision. Others, which switch all its threads off, end a running process.
 */
import { availableParallelism } from 'node:os';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';

/** That of Node 20, with which they were measured. Later ones have a compiler more, and other options. */
const engineVersion = '11.3.';

/**
 * Bytes of bytecode that a function runs before V8 asks whether to compile it; 67,584 by default. Much of a node runs
 * once a step, and a busy durable one takes few steps: that part would stay uncompiled for many seconds.
 */
const interruptBudget = 12_000;

/**
 * Per cent of the young generation that may fill before it is collected between two steps; 80 by default. A collection
 * takes as long as three lone requests, and hardly longer for more garbage.
 */
const youngFullPercent = 97;

/** Work of a young collection that V8 shares with other threads. With so few cores these only stand in the way. */
const helpers = ['parallel-scavenge', 'concurrent-array-buffer-sweeping'];
const fewCores = 2;

/**
 * Bytes of bytecode that V8 may inline into one function; 920 by default. The compiler takes up to half of a new
 * node's CPU time, and on few cores it competes with the node. A much lower limit slows the compiled code.
 */
const inlinedBytesMax = 400;
const inlining = '--max-inlined-bytecode-size-cumulative=';

/** By so much a small heap may grow between two full collections; V8 grants less, and collects more often. */
const roomBytes = 48 * 1024 * 1024;

/** The most that V8 would grant by itself, and the least. */
const growthPercentMax = 300;
const growthPercentMin = 30;

/** By how many per cent a heap of `liveBytes` may grow; 0 for one so large that V8 is to decide. */
export const growthPercentOf = (liveBytes: number): number => {
  const percent = Math.min(Math.floor((100 * roomBytes) / liveBytes), growthPercentMax);
  return percent < growthPercentMin ? 0 : percent;
};

const setGrowth = (): void => {
  setFlagsFromString(`--heap-growing-percent=${growthPercentOf(getHeapStatistics().used_heap_size)}`);
  fullCollections.register({}, undefined);
};

/** Only a full collection tells a registry that an object is gone. */
const fullCollections = new FinalizationRegistry<undefined>(setGrowth);

/** Sets them for the rest of this process, except one with which Node was started. */
export const tuneEngine = (cores = availableParallelism()): void => {
  if (!process.versions.v8.startsWith(engineVersion)) return;
  const isGiven = (name: string): boolean => process.execArgv.some((arg) => arg.replaceAll('_', '-').includes(name));
  if (!isGiven('--interrupt-budget=')) setFlagsFromString(`--interrupt-budget=${interruptBudget}`);
  if (!isGiven('--minor-gc-task-trigger=')) setFlagsFromString(`--minor-gc-task-trigger=${youngFullPercent}`);
  if (cores <= fewCores) for (const name of helpers) if (!isGiven(name)) setFlagsFromString(`--no-${name}`);
  if (cores <= fewCores && !isGiven(inlining)) setFlagsFromString(`${inlining}${inlinedBytesMax}`);
  if (!isGiven('--heap-growing-percent=')) setGrowth();
};
