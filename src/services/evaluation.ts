/**
 * Runs a request or a migration whose result a leader is about to log. The code need not be deterministic, but it must
 * not change its state in place: the patch would miss that change, or the code would report one that JavaScript
 * ignored.
 */
import { sameReadings } from '../protocol/purity/ambient.js';
import { mayCatchWrites } from '../protocol/purity/caught-writes.js';
import { Copies } from '../protocol/purity/copies.js';
import { asUserCall } from '../protocol/purity/detached-errors.js';
import {
  mayHideWritesIndirectly,
  mayIgnoreWrites,
  runsOn,
  warnOfHarmlessWrite,
} from '../protocol/purity/ignored-writes.js';
import { watchInheritedObjects } from '../protocol/purity/inherited-objects.js';
import { lending } from '../protocol/purity/loan.js';
import { reachedCopy } from '../protocol/purity/reached-copy.js';
import { runsDiffer } from '../protocol/purity/runs-differ.js';
import { freeze } from '../protocol/purity/storable.js';
import { Views } from '../protocol/purity/views.js';
import type { AbortCause } from '../refinement/call-limiter.js';
import { E } from '../spec/prelude.js';
import { isRefusal, type Refusal, type Request } from './api.js';
import { type Recorded, recordingContext, requestContext, type TimerChange } from './context.js';
import {
  type Circumstances,
  type Definition,
  dismissPromise,
  type Executed,
  execute,
  ignoredWriteFailure,
  onLentBytes,
} from './definition.js';
import { brokenEnsures } from './ensures.js';
import { failure, isFailure, refusal } from './language.js';
import { executeMigration } from './migration.js';

/**
 * Runs `work` under a node's limits, which each call gets anew. `Left`: why it was aborted. A trial gets only a share
 * of the CPU time, and its abort is no failure.
 */
export type Limited = <A>(work: () => A, isTrial?: boolean) => E.Either<AbortCause, A>;

/**
 * `applied` is what the caller has made of a result that may stand. That runs under the call's limits too: to measure a
 * state flattens its strings, and to queue timers takes several times their memory.
 */
export type Applied<A> = Executed & { readonly applied?: A };

type Arguments = readonly unknown[];

/** One call of a user's function. */
interface Call {
  readonly name: string;
  /** Frozen. The first is the state. */
  readonly args: Arguments;
  /** Calls the function on `args`, and checks its result. */
  readonly checked: () => Executed;
  /** Calls it on other arguments, and returns all that it would effect. */
  readonly again: (...args: Arguments) => unknown;
}

/** Runs the call's extra runs, whose results are discarded. */
const aside = <A>({ name }: Call, work: () => A): A => {
  const undoWrites = watchInheritedObjects();
  const result = asUserCall(name, work);
  undoWrites();
  return result;
};

/** An extra run of an asynchronous function must leave no unhandled rejection. */
const dismissed = (result: unknown): unknown => (dismissPromise(result) ? 'a promise' : result);

const resultOn = ({ again }: Call, args: Arguments): E.Either<string, unknown> =>
  E.tryCatch(
    () => again(...args),
    () => 'threw',
  );

/**
 * Views are far slower than plain objects. If they exceed a trial's limit, a run on a copy of the whole state decides.
 */
const writesToCopies = (call: Call, limited: Limited): E.Either<AbortCause, boolean> => {
  const copies = limited(() => new Copies(true).of(call.args) as Arguments);
  if (E.isLeft(copies)) return copies;
  const outcome = limited(() => aside(call, () => resultOn(call, copies.right)));
  return E.isLeft(outcome) ? outcome : limited(() => runsDiffer(call.args, copies.right) !== undefined);
};

/** Whether the call, which has succeeded, would have another result if its writes to frozen objects took effect. */
const losesWrite = (call: Call, limited: Limited): E.Either<AbortCause, boolean> => {
  const views = new Views(true, false, true);
  const viewed = limited(() => aside(call, () => runsOn(views, call.args, call.again)), true);
  if (views.hasMapWrite) return E.right(true);
  const hasRun = E.isRight(viewed) && viewed.right;
  const hasSeenWrite = views.hasWrite || views.hasThrownWrite;
  const writes = hasSeenWrite || hasRun ? E.right(hasSeenWrite) : writesToCopies(call, limited);
  if (E.isLeft(writes) || !writes.right) return writes;
  const copies = limited(() =>
    hasRun ? call.args.map((arg) => reachedCopy(arg, views)) : (new Copies(true).of(call.args) as Arguments),
  );
  if (E.isLeft(copies)) return copies;
  const expected = limited(() => aside(call, () => resultOn(call, call.args)));
  if (E.isLeft(expected)) return expected;
  const found = limited(() => aside(call, () => resultOn(call, copies.right)));
  if (E.isLeft(found)) return found;
  const differs = limited(() => runsDiffer(expected.right, found.right) !== undefined);
  if (E.isRight(differs) && !differs.right && views.hasWrite) warnOfHarmlessWrite(call.name);
  return differs;
};

const evaluated = <A>(
  call: Call,
  given: Limited,
  apply: (executed: Executed) => A,
): E.Either<AbortCause, Applied<A>> => {
  const [state] = call.args;
  const run = (): Applied<A> => {
    const executed = call.checked();
    return { ...executed, applied: apply(executed) };
  };
  const mayHideWrites = mayIgnoreWrites() || mayCatchWrites() || mayHideWritesIndirectly();
  if (!mayHideWrites) return given(run);
  // With other readings, an extra run could take another branch, and miss the write.
  const repeated = sameReadings();
  const limited: Limited = (work, isTrial) => given(() => repeated(work), isTrial);
  const executed = limited(run);
  if (E.isLeft(executed) || isRefusal(executed.right.reply)) return executed;
  const isLost = lending((loan) =>
    losesWrite({ ...call, args: call.args.map((arg) => loan?.lend(arg) ?? arg) }, limited),
  );
  if (E.isLeft(isLost)) return isLost;
  return isLost.right ? E.right({ state, reply: ignoredWriteFailure(call.name) }) : executed;
};

/** The claims see a refusal without its mark, as in the checkers and in a proof. Otherwise a caller could break one. */
const withOwnText = (executed: Executed, text: string | undefined): Executed =>
  text === undefined || isFailure(executed.reply)
    ? executed
    : { ...executed, reply: { ...(executed.reply as Refusal), ...refusal(text) } };

export interface Evaluation extends Pick<Circumstances, 'markRefusal'> {
  readonly nowMs: number;
  /** The name of the client's credential. By default `null`, as it must be for a timer. */
  readonly caller?: string | null;
  /** Whether the request fails if it turns stored data into NaN. */
  readonly checksNumbers: boolean;
  readonly limited: Limited;
}

/**
 * Executes a valid request on a state in its stored form, and checks its `ensures`. `Left`: why it was aborted. The
 * result has `events` only if the request has succeeded and emitted some.
 */
export const evaluate = <A>(
  service: Definition,
  state: unknown,
  request: Request,
  { nowMs, caller = null, checksNumbers, limited, markRefusal }: Evaluation,
  applyResult: (executed: Executed) => A,
): E.Either<AbortCause, Applied<A>> => {
  const { tag } = request;
  const args = service.language.argumentsOf(request);
  freeze(args);
  const checked = (): Executed => {
    const unchecked = { writeRule: 'none', checksBytes: false, reloads: true, isPart: true } as const;
    let ownText: string | undefined;
    const mark = (given: Refusal): Refusal => {
      ownText = given.error;
      return markRefusal?.(given) ?? given;
    };
    const circumstances = { nowMs, caller, checksNumbers, markRefusal: mark, ...unchecked };
    const executed = onLentBytes(tag, state, (own, lend) =>
      execute(service, own, { tag, ...lend(args) }, circumstances),
    );
    const broken = brokenEnsures(service, state, request, withOwnText(executed, ownText));
    if (broken === undefined) return executed;
    return { state, reply: failure(`${tag} would break its claim ${JSON.stringify(broken)}, so nothing was changed`) };
  };
  const { apply, isRead } = service.requests.get(tag) ?? {};
  const again = (view: unknown, given: unknown): unknown => {
    const changes: Recorded = { timerChanges: [], events: [] };
    const result = dismissed(apply?.(view, given as typeof args, requestContext(service, tag, nowMs, caller, changes)));
    // A read cannot change the state, so only its reply counts.
    return [isRead && Array.isArray(result) ? result[1] : result, changes];
  };
  return evaluated({ name: tag, args: [state, args], checked, again }, limited, applyResult);
};

/** Like `evaluate`, for the `migrate` of `service`. */
export const evaluateMigration = <A>(
  service: Definition,
  state: unknown,
  nowMs: number,
  limited: Limited,
  applyResult: (executed: Executed) => A,
): E.Either<AbortCause, Applied<A>> => {
  const again = (view: unknown): unknown => {
    const changes: TimerChange[] = [];
    return [dismissed(service.migrate?.(view, recordingContext(service, nowMs, changes))), changes];
  };
  const checked = (): Executed => executeMigration(service, state, nowMs, true);
  return evaluated({ name: 'migrate', args: [state], checked, again }, limited, applyResult);
};
