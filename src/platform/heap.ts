/** The part of V8's heap that holds lasting data. V8 aborts the process when it is full. */
import { totalmem } from 'node:os';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const mebibyte = 2 ** 20;

/** The largest young generation that V8 chooses by itself. */
const youngBytesMax = 96 * mebibyte;

/** The flags with which Node was started. */
export const processOptions = (): string => [process.env.NODE_OPTIONS, ...process.execArgv].join(' ');

/** The last value of a numeric flag, or 0. */
const flagIn = (nodeOptions: string, name: string): number =>
  Number([...nodeOptions.replaceAll('_', '-').matchAll(new RegExp(`--${name}[= ]([\\d.]+)`, 'g'))].at(-1)?.[1] ?? 0);

/** V8's heap limit without the young generation, whose limit V8 does not report. */
export const oldSpaceBytes = (
  heapLimitBytes: number = getHeapStatistics().heap_size_limit,
  nodeOptions: string = processOptions(),
): number => {
  const visibleBytes = Math.min(process.constrainedMemory() || Infinity, totalmem());
  const percent = flagIn(nodeOptions, 'max-old-space-size-percentage');
  const givenBytes =
    percent > 0 ? Math.floor((percent / 100) * visibleBytes) : flagIn(nodeOptions, 'max-old-space-size') * mebibyte;
  if (givenBytes > 0) return Math.min(heapLimitBytes, givenBytes);
  // The young generation has two semi-spaces, and as much room as one of them for large objects.
  const youngBytes = Math.max(youngBytesMax, 3 * flagIn(nodeOptions, 'max-semi-space-size') * mebibyte);
  const estimate = heapLimitBytes - Math.min(heapLimitBytes / 4, youngBytes);
  // V8's default below 15 GiB. Its young generation is then much smaller than the estimate assumes.
  const byDefault = Math.min(Math.max(visibleBytes / 2, 256 * mebibyte), 2048 * mebibyte);
  const isDefault = byDefault < heapLimitBytes && flagIn(nodeOptions, 'max-heap-size') === 0;
  return isDefault ? Math.max(byDefault, estimate) : estimate;
};

/** The heap in use, including garbage. */
export const usedHeapBytes = (): number => getHeapStatistics().used_heap_size;

type Gc = ((options?: Readonly<Record<string, string>>) => void) | undefined;

let collector: { readonly gc: Gc } | undefined;

const exposedGc = (): Gc => {
  if (collector === undefined) {
    setFlagsFromString('--expose-gc');
    collector = { gc: runInNewContext('globalThis.gc') };
  }
  return collector.gc;
};

/** Runs a full collection. If V8 ignores the flag at run time, it does nothing, and callers count garbage as live. */
export const collectGarbage = (): void => exposedGc()?.();

/** Runs a collection that also shrinks the young generation to its minimum. */
export const shrinkHeap = (): void => exposedGc()?.({ type: 'major', execution: 'sync', flavor: 'last-resort' });

/** V8 puts a property name of this length on a new page of the old generation, and first asks whether to collect. */
const longNameBytes = 2 ** 18 + 64;

let longNames = 0;

/**
 * Starts a full collection that marks beside the program, and then compacts the heap and returns its free pages. Node
 * has no call for that, and `shrinkHeap` would pause a large heap for longer than an election timeout.
 */
export const beginShrinking = (): void => {
  const flags = ['stress-incremental-marking', 'memory-saver-mode'];
  const name = String(longNames++).padEnd(longNameBytes);
  for (const flag of flags) setFlagsFromString(`--${flag}`);
  Reflect.set(Object.create(null), name, 0);
  for (const flag of flags) setFlagsFromString(`--no-${flag}`);
};
