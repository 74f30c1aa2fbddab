/**
 * Moves V8's stack limit. V8 uses about 1 MiB of the main thread's 8 MiB, and reads `--stack-size` only at startup, so
 * this calls `v8::Isolate::SetStackLimit` through the optional dependency koffi.
 */

const slotBytes = 8;

/** Native code runs beyond V8's limit, and the environment lies on the same stack. */
const reserveBytes = 3 * 2 ** 20;

/** A later V8 may abort the process if its limit moves, so each major version must be tested first. */
const nodeMajorMax = 24;

const isSupported = (): boolean =>
  process.platform === 'linux' &&
  ['x64', 'arm64'].includes(process.arch) &&
  Number.parseInt(process.versions.node, 10) <= nodeMajorMax &&
  process.getBuiltinModule('node:worker_threads').isMainThread;

const threadStackBytes = (): number => {
  const limits = process.getBuiltinModule('node:fs').readFileSync('/proc/self/limits', 'latin1');
  const limit = /^Max stack size\s+(\S+)/m.exec(limits)?.[1];
  return limit === 'unlimited' ? Infinity : Number(limit ?? 0);
};

/** Returns a function that sets the stack's size in bytes, or `undefined` if it cannot safely reach `bytesMax`. */
const loadResize = (bytesMax: number): ((bytes: number) => void) | undefined => {
  try {
    if (!isSupported() || threadStackBytes() < bytesMax + reserveBytes) return undefined;
    const node = process
      .getBuiltinModule('node:module')
      .createRequire(import.meta.url)('koffi')
      .load(null);
    const isolate: unknown = node.func('void *_ZN2v87Isolate10GetCurrentEv()')();
    const start = Number(node.func('uintptr_t _ZN2v84base5Stack13GetStackStartEv()')());
    const setLimit = node.func('void _ZN2v87Isolate13SetStackLimitEm(void *, uintptr_t)');
    return start > bytesMax ? (bytes) => setLimit(isolate, start - bytes) : undefined;
  } catch {
    return undefined;
  }
};

/**
 * Returns a function that moves the limit to a number of words beyond its original place, or `undefined` if the stack
 * cannot grow to `slotsMax` words. `freeSlots` measures the words that its caller has left.
 */
export const loadStackExtender = (slotsMax: number, freeSlots: () => number): ((slots: number) => void) | undefined => {
  const resize = loadResize(slotsMax * slotBytes);
  if (resize === undefined) return undefined;
  // V8 does not report its limit, so it is derived from the effect of a known one.
  const before = freeSlots();
  resize(slotsMax * slotBytes);
  const originalSlots = slotsMax - (freeSlots() - before);
  const extend = (slots: number): void => resize((originalSlots + slots) * slotBytes);
  extend(0);
  return extend;
};
