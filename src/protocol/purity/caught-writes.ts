/**
 * Steps that write to their arguments inside a `try`. In release 0.2.0 the write took effect. In 0.3.0 it threw, and
 * the `catch` ran. The two releases wrote identical WAL headers, so only the logged packets can tell them apart.
 */
import { E } from '../../spec/prelude.js';
import { StopNode } from '../../spec/stop-node.js';

let isRefusing = false;
let hasKept = false;

let hasCatch = false;

/** Notes that a user's module, or one of its imports, may catch the error of a write to frozen state. */
export const noteCatch = (isFound = true): void => {
  hasCatch = isFound;
};

/** Whether `noteCatch` was called. */
export const mayCatchWrites = (): boolean => hasCatch;

/** Whether a step that contains a `catch` runs on writable copies. Otherwise its arguments are frozen. */
export const keepsCaughtWrites = (): boolean => {
  const setting = process.env.IRONKEEL_CAUGHT_WRITES || 'keep';
  if (setting !== 'keep' && setting !== 'refuse')
    throw new StopNode(`IRONKEEL_CAUGHT_WRITES must be "keep" or "refuse", not "${setting}"`);
  if (isRefusing || setting === 'refuse') return false;
  hasKept = true;
  return true;
};

export const caughtWritesAdvice =
  'Release 0.3.0 ran the catch block instead of such a write. If the cluster ran on it, set IRONKEEL_CAUGHT_WRITES=refuse on every node to keep that behavior';

let isIgnoringHidden = false;
let hasSoughtHidden = false;

/** Runs `work` as release 0.7.0 did, without hidden-writes.ts and plain-bytes.ts. */
export const ignoringHiddenWrites = <A>(work: () => A): A => {
  const outer = isIgnoringHidden;
  isIgnoringHidden = true;
  try {
    return work();
  } finally {
    isIgnoringHidden = outer;
  }
};

/** Whether hidden writes count in a step that has no protocol version. */
export const acceptsHiddenWrite = (): boolean => {
  hasSoughtHidden = true;
  return !isIgnoringHidden;
};

/** Runs `replay`. If it fails, but succeeds with the behavior of 0.3.0 or 0.7.0, that result counts. */
export const replayAsWritten = <L, A>(replay: () => E.Either<L, A>): E.Either<L, A> => {
  const attempt = (): E.Either<unknown, E.Either<L, A>> => E.tryCatch(replay, (thrown) => thrown);
  hasKept = false;
  hasSoughtHidden = false;
  const first = attempt();
  if (hasSoughtHidden && !isIgnoringHidden && (E.isLeft(first) || E.isLeft(first.right))) {
    const earlier = E.tryCatch(() => ignoringHiddenWrites(() => replayAsWritten(replay)), String);
    if (E.isRight(earlier) && E.isRight(earlier.right)) return earlier.right;
  }
  if (hasKept && (E.isLeft(first) || E.isLeft(first.right))) {
    isRefusing = true;
    const second = attempt();
    isRefusing = false;
    if (E.isRight(second) && E.isRight(second.right)) return second.right;
  }
  if (E.isLeft(first)) throw first.left;
  return first.right;
};

/**
 * Like `replayAsWritten`, for a WAL that 0.7.0 or an earlier release has probably written. Both behaviors can fit its
 * packets and still give different states, so the earlier one comes first.
 */
export const replayAsWrittenEarlier = <L, A>(replay: () => E.Either<L, A>): E.Either<L, A> => {
  try {
    const earlier = ignoringHiddenWrites(() => replayAsWritten(replay));
    if (E.isRight(earlier) || !hasSoughtHidden) return earlier;
  } catch (thrown) {
    if (!hasSoughtHidden) throw thrown;
  }
  return replayAsWritten(replay);
};
