/** The commands by which the leader's node controls a service through the log. */

import type { ServiceCode } from '../../operations/builds/service-code.js';
import { isRecursion, isStackOverflow, unoptimized, withLessStack } from '../../protocol/purity/call-stack.js';
import { type Definition, type Executed, execute, overflowFailure } from '../../services/definition.js';
import { reportFailure } from '../../services/failures.js';
import { requestOf } from '../../services/logged-request.js';
import { E } from '../../spec/prelude.js';
import type { ServiceCommand } from '../shared/application.js';
import { commandValuesMax, requestDigest } from '../shared/requests.js';
import { editionsAfter } from './edits.js';
import { activeDefinition } from './execution.js';
import { withTimers } from './quota.js';
import type { Rehearsal } from './rehearsal.js';
import type { ManagedState } from './state.js';
import { switched } from './switch.js';
import { withFailedDue } from './timers.js';

const attemptsIn = ({ failedSwitches, switches = 0 }: ManagedState): number => failedSwitches + switches;

/** Whether `command` is the next attempt to switch, and no duplicate of an earlier one. */
const isNextSwitch = (
  app: ManagedState,
  { command, values: [version = 0, attempts, build] }: ServiceCommand,
): boolean =>
  command === 'switch' &&
  (version > app.version || (version === app.version && build !== undefined)) &&
  attempts === attemptsIn(app);

/** The state after a command that has failed. A switch counts as an attempt, so the members repeat their dry runs. */
export const withCommandFailed = (app: ManagedState, command: ServiceCommand): ManagedState =>
  isNextSwitch(app, command) ? { ...app, failedSwitches: app.failedSwitches + 1 } : app;

/** Executes a command from the log. Throws a `StopNode` at a switch to code that this node lacks. */
export const executeCommand = (
  code: ServiceCode,
  app: ManagedState,
  given: ServiceCommand,
  nowMs: number,
): ManagedState => {
  const { command, values } = given;
  if (command !== 'switch') {
    const others = app.overflows.filter((digest) => !values.includes(digest));
    return { ...app, overflows: command === 'allow' ? others : [...others, ...values].slice(-commandValuesMax) };
  }
  if (!isNextSwitch(app, given)) return app;
  const [version = 0, , build, ...editions] = values;
  const next = switched(code, app, { version, build }, nowMs);
  if (E.isLeft(next)) return withCommandFailed(app, given);
  const retrying = withTimers(next.right, withFailedDue(next.right.timers, nowMs));
  return editions.length === 0 ? retrying : { ...retrying, editions: editionsAfter(app, version, editions) };
};

interface Overflow {
  readonly digest: number;
  readonly tag: string;
  readonly thrown: RangeError;
}

/** An operation with a verdict of `rehearsal` does not run, and is added to `aborted`. */
const overflowsIn = (
  service: Definition,
  app: ManagedState,
  operations: readonly Uint8Array[],
  nowMs: number,
  { rehearsal, aborted }: { readonly rehearsal: Rehearsal | undefined; readonly aborted: Set<number> },
): readonly Overflow[] => {
  let { state } = app;
  return operations.flatMap((operation) => {
    const request = requestOf(service, operation);
    if (E.isLeft(request)) return [];
    const { tag } = request.right;
    const digest = requestDigest(operation);
    const circumstances = { nowMs, reloads: app.reloads === true, isRehearsal: true };
    const work = (): Executed => execute(service, state, request.right, circumstances);
    const executed = rehearsal === undefined ? work() : rehearsal.run(digest, { name: tag, kind: 'request' }, work);
    if (executed === undefined) {
      aborted.add(digest);
      return [];
    }
    rehearsal?.runShortTimers(executed, nowMs);
    state = executed.state;
    return isStackOverflow(executed.thrown) ? [{ digest, tag, thrown: executed.thrown }] : [];
  });
};

/**
 * The share of the stack that an operation must leave free to count as safe. A function's frame size depends on how V8
 * has optimized it, so the same operation can need more stack on another replica.
 */
const optimizedMargin = 1 / 3;

/**
 * The stack words reserved for V8's compiler, which needs 40 KiB at a function's first call. The margin that the caller
 * has already taken off the stack covers the rest.
 */
const compilerSlots = 2048;

/**
 * Finds the operations that could overflow the stack on some replica. A recursion that overflows only with
 * `optimizedMargin` withheld is run again without optimization, where frames have the same size in every process. If it
 * fits then, it counts as safe.
 */
const possibleOverflows = (attempt: () => readonly Overflow[], stackSlots: number): readonly Overflow[] => {
  const tight = withLessStack(Math.floor(stackSlots * optimizedMargin), attempt);
  if (tight.length === 0) return tight;
  const certain = attempt();
  const doubtful = tight.filter(
    ({ digest, thrown }) => isRecursion(thrown) && certain.every((one) => one.digest !== digest),
  );
  if (doubtful.length === 0) return certain;
  return unoptimized(() => withLessStack(compilerSlots, attempt))?.result ?? [...doubtful, ...certain];
};

/**
 * Runs `operations` with the remaining `stackSlots` words of stack, and discards their effects. Returns the command
 * that must precede them in the log, so that every replica fails exactly the operations that overflowed here.
 */
export const overflowCommand = (
  code: ServiceCode,
  app: ManagedState,
  operations: readonly Uint8Array[],
  nowMs: number,
  stackSlots: number,
  rehearsal?: Rehearsal,
): ServiceCommand | undefined => {
  const service = activeDefinition(code, app);
  const aborted = new Set<number>();
  const attempt = (): readonly Overflow[] => overflowsIn(service, app, operations, nowMs, { rehearsal, aborted });
  const found = possibleOverflows(attempt, stackSlots);
  for (const { tag, thrown } of found) reportFailure(service.name, tag, { reply: overflowFailure(tag), thrown });
  const overflows = new Set(found.map(({ digest }) => digest));
  if ([...overflows].some((digest) => !app.overflows.includes(digest)))
    return { command: 'fail', values: [...overflows].slice(0, commandValuesMax) };
  if (app.overflows.length === 0) return undefined;
  const digests = new Set(operations.map(requestDigest));
  const values = app.overflows.filter(
    (digest) => digests.has(digest) && !overflows.has(digest) && !aborted.has(digest),
  );
  return values.length === 0 ? undefined : { command: 'allow', values };
};
