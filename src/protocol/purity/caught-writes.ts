/**
 * Steps that write to their arguments inside a `try`. In release 0.2.0 the write took effect. In 0.3.0 it threw, and
 * the `catch` ran. The two releases wrote identical WAL headers, so only the logged packets can tell them apart.
 */
import { E } from '../../spec/prelude.js';
import { StopNode } from '../../spec/stop-node.js';

let isRefusing = false;
let hasKept = false;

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

/** Runs `replay`. If it fails, but succeeds with the behavior of 0.3.0, that result counts. */
export const replayAsWritten = <L, A>(replay: () => E.Either<L, A>): E.Either<L, A> => {
  const attempt = (): E.Either<unknown, E.Either<L, A>> => E.tryCatch(replay, (thrown) => thrown);
  hasKept = false;
  const first = attempt();
  if (hasKept && (E.isLeft(first) || E.isLeft(first.right))) {
    isRefusing = true;
    const second = attempt();
    isRefusing = false;
    if (E.isRight(second) && E.isRight(second.right)) return second.right;
  }
  if (E.isLeft(first)) throw first.left;
  return first.right;
};
