/**
 * Three settings of V8 for a process that is a node and nothing else (docs/adr/0025-what-a-durable-request-costs.md).
 * All are numbers that its heuristics read anew each time; options that switch threads off end a running process.
 */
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
export const tuneEngine = (): void => {
  if (!process.versions.v8.startsWith(engineVersion)) return;
  const isGiven = (name: string): boolean => process.execArgv.some((arg) => arg.replaceAll('_', '-').includes(name));
  if (!isGiven('--interrupt-budget=')) setFlagsFromString(`--interrupt-budget=${interruptBudget}`);
  if (!isGiven('--minor-gc-task-trigger=')) setFlagsFromString(`--minor-gc-task-trigger=${youngFullPercent}`);
  if (!isGiven('--heap-growing-percent=')) setGrowth();
};
