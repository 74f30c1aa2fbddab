/**
 * Steps that write to their arguments inside a `try`. In release 0.2.0 the write took effect. In 0.3.0 it threw, and
 * the `catch` ran. The two releases wrote identical WAL headers, so only the logged packets can tell them apart.
 */
import { E } from '../../spec/prelude.js';
import { StopNode } from '../../spec/stop-node.js';
import { inMode, type ReplayTrace, stepMode } from './mode.js';
import { userCode } from './user-code.js';

/** Whether a user's module, or one of its imports, may catch the error of a write to frozen state. */
export const mayCatchWrites = (): boolean => userCode().catches !== undefined;

/** Whether a step that contains a `catch` runs on writable copies. Otherwise its arguments are frozen. */
export const keepsCaughtWrites = (): boolean => {
  const setting = process.env.IRONKEEL_CAUGHT_WRITES || 'keep';
  if (setting !== 'keep' && setting !== 'refuse')
    throw new StopNode(`IRONKEEL_CAUGHT_WRITES must be "keep" or "refuse", not "${setting}"`);
  const { refusesCaughtWrites, replay } = stepMode();
  if (refusesCaughtWrites || setting === 'refuse') return false;
  if (replay !== undefined) replay.keptCaughtWrite = true;
  return true;
};

export const caughtWritesAdvice =
  'Release 0.3.0 ran the catch block instead of such a write. If the cluster ran on it, set IRONKEEL_CAUGHT_WRITES=refuse on every node to keep that behavior';

/** Runs `work` as release 0.7.0 did, without hidden-writes.ts and plain-bytes.ts. */
export const ignoringHiddenWrites = <A>(work: () => A): A => inMode({ ignoresHiddenWrites: true }, work);

/** Whether hidden writes count in a step that has no protocol version. */
export const acceptsHiddenWrite = (): boolean => {
  const { ignoresHiddenWrites, replay } = stepMode();
  if (replay !== undefined) replay.soughtHiddenWrite = true;
  return !ignoresHiddenWrites;
};

/** Whether the rule of reloaded.ts holds for a step that has no protocol version. */
export const acceptsReloads = (): boolean => acceptsHiddenWrite() && !stepMode().ignoresReloads;

const emptyTrace = (): ReplayTrace => ({ keptCaughtWrite: false, soughtHiddenWrite: false });

const replayTraced = <L, A>(replay: () => E.Either<L, A>, trace: ReplayTrace): E.Either<L, A> => {
  const attempt = (): E.Either<unknown, E.Either<L, A>> =>
    E.tryCatch(
      () => inMode({ replay: trace }, replay),
      (thrown) => thrown,
    );
  const first = attempt();
  if (E.isRight(first) && E.isRight(first.right)) return first.right;
  if (trace.soughtHiddenWrite && !stepMode().ignoresHiddenWrites) {
    const earlier = E.tryCatch(() => ignoringHiddenWrites(() => replayAsWritten(replay)), String);
    if (E.isRight(earlier) && E.isRight(earlier.right)) return earlier.right;
  }
  if (trace.keptCaughtWrite) {
    const second = inMode({ refusesCaughtWrites: true }, attempt);
    if (E.isRight(second) && E.isRight(second.right)) return second.right;
  }
  if (E.isLeft(first)) throw first.left;
  return first.right;
};

/** Runs `replay`. If it fails, but succeeds with the behavior of 0.3.0 or 0.7.0, that result counts. */
export const replayAsWritten = <L, A>(replay: () => E.Either<L, A>): E.Either<L, A> =>
  replayTraced(replay, emptyTrace());

/**
 * Like `replayAsWritten`, for a WAL that 0.7.0 or an earlier release has probably written. Both behaviors can fit its
 * packets and still give different states, so the earlier one comes first.
 */
export const replayAsWrittenEarlier = <L, A>(replay: () => E.Either<L, A>): E.Either<L, A> => {
  const trace = emptyTrace();
  try {
    const earlier = ignoringHiddenWrites(() => replayTraced(replay, trace));
    if (E.isRight(earlier) || !trace.soughtHiddenWrite) return earlier;
  } catch (thrown) {
    if (!trace.soughtHiddenWrite) throw thrown;
  }
  return replayAsWritten(replay);
};
