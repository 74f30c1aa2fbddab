/**
 * Finds the writes in place that raise no error: those to bytes, which cannot be frozen, those that a library makes
 * outside strict mode, and those whose error the code catches. The user's function first runs on views, so that the
 * real state is never damaged.
 * The verdict is part of executing a log, so a change of it needs a protocol version.
 */
import { isPlainObject } from '../values/kind.js';
import { withoutUsingReadings } from './ambient.js';
import { keepsCaughtWrites, mayCatchWrites } from './caught-writes.js';
import { Copies } from './copies.js';
import { mayLoseWrites, runsOn } from './ignored-writes.js';
import { mayWriteState, warnOfWrite } from './in-place.js';
import { type Conversion, inMode, stepMode } from './mode.js';
import { reachedCopy } from './reached-copy.js';
import { runsDiffer } from './runs-differ.js';
import { isFreezing, mayHoldBytes } from './storable.js';
import { Views } from './views.js';

type Run<A extends readonly unknown[], R = unknown> = (...args: A) => R;

const under = <R>(conversion: Conversion | undefined, work: () => R): R => inMode({ conversion }, work);

/** For `api.apply`, which checks its own writes. It cannot work on views, and would freeze a handler's copy. */
export const asRequest = <A extends readonly unknown[]>(
  args: A,
  run: Run<A, readonly unknown[]>,
): readonly unknown[] => {
  const { conversion } = stepMode();
  if (conversion === undefined) return run(...args);
  const { inward, outward } = conversion;
  return under(undefined, () => run(...(args.map(inward) as unknown as A))).map(outward);
};

const isWritable = (value: unknown): value is object =>
  (Array.isArray(value) || isPlainObject(value as object)) && !Object.isFrozen(value);

/** Copies the parts of `value` that are not frozen, which an extra run must not change. `rest` gets the others. */
const withOwnParts = (value: unknown, rest: (part: unknown) => unknown): unknown => {
  const converted = rest(value);
  if (converted !== value || typeof value !== 'object' || value === null || !isWritable(value)) return converted;
  if (Array.isArray(value)) return value.map((item) => withOwnParts(item, rest));
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, withOwnParts(field, rest)]));
};

const wholeCopy = (value: unknown): unknown => new Copies(true).of(value);

const onCopies: Conversion = { inward: wholeCopy, outward: wholeCopy };

/** Whether `run` writes to bytes that it reaches through `args`. It leaves them unchanged. */
export const writesBytes = <A extends readonly unknown[]>(args: A, run: Run<A>): boolean => {
  if (!isFreezing() || !mayHoldBytes()) return false;
  const views = new Views(true, true);
  withoutUsingReadings(() => runsOn(views, args, run));
  return views.hasChangedBytes;
};

/** `bytes` and `bytes in maps` differ in what a copy must cover. An `ignored` write is one that changes the result. */
export type HiddenWrite = 'bytes' | 'bytes in maps' | 'ignored';

/** The hidden write that `given` makes. It must have no effects, and return all that a real call would effect. */
export const hiddenWriteOf = <A extends readonly unknown[]>(args: A, given: Run<A>): HiddenWrite | undefined => {
  // A checker's states are small, so `watchWrites` reports their writes to bytes.
  const watchesBytes = mayHoldBytes() && mayWriteState();
  if (!isFreezing() || !(watchesBytes || mayLoseWrites() || mayCatchWrites())) return undefined;
  const run: Run<A> = (...own) => withoutUsingReadings(() => given(...own));
  const views = new Views(true, true);
  const each = (convert: (part: unknown) => unknown): A =>
    args.map((arg) => withOwnParts(arg, convert)) as unknown as A;
  let hasRequests = false;
  const inward = (value: unknown): unknown => {
    hasRequests = true;
    return withOwnParts(value, (part) => views.originalOf(part));
  };
  const viewed = each((part) => views.of(part));
  const hasRun = under({ inward, outward: (value) => views.of(value) }, () => runsOn(views, viewed, run));
  if (views.hasChangedBytes) return watchesBytes ? (views.hasReachedMap ? 'bytes in maps' : 'bytes') : undefined;
  const mayBeIgnored = mayLoseWrites() && (!hasRun || views.hasWrite);
  if (!mayBeIgnored && !(views.hasThrownWrite && keepsCaughtWrites())) return undefined;
  let expected: unknown;
  try {
    expected = run(...each((part) => part));
  } catch {
    // The real call throws the same error.
    return undefined;
  }
  const copies =
    hasRun && !hasRequests ? each((part) => reachedCopy(part, views)) : (args.map(wholeCopy) as unknown as A);
  try {
    const onCopy = under(onCopies, () => run(...copies));
    return runsDiffer(expected, onCopy) === undefined ? undefined : 'ignored';
  } catch {
    return 'ignored';
  }
};

/** Calls the function `name`, so that its hidden `write` takes effect on copies of `args`. */
export const runKeeping = <A extends readonly unknown[], R>(
  write: HiddenWrite | undefined,
  name: string,
  args: A,
  run: Run<A, R>,
): R => {
  if (write === undefined) return run(...args);
  warnOfWrite(name, run);
  const copies = new Copies(write !== 'bytes');
  const own = args.map((arg) => copies.of(arg)) as unknown as A;
  const result = [under(write === 'ignored' ? onCopies : undefined, () => run(...own))];
  copies.finish(result);
  return result[0] as R;
};

/** Runs requests under a protocol version that looks for hidden writes. Earlier logs must keep their results. */
export const seekingHiddenWrites = <R>(work: () => R): R => inMode({ seeksHiddenWrites: true }, work);

/** Whether such a request is running. */
export const seeksHiddenWrites = (): boolean => stepMode().seeksHiddenWrites;
