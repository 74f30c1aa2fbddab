/** Runs a version's `migrate`, with the checks that a request gets. */

import { mayCatchWrites } from '../protocol/purity/caught-writes.js';
import { seeksHiddenWrites } from '../protocol/purity/hidden-writes.js';
import { breaksWriteRule, mayHideWritesIndirectly, screenedWrites } from '../protocol/purity/ignored-writes.js';
import { isWriteRefused } from '../protocol/purity/pure.js';
import { asReloaded, isReloading, storedAfter } from '../protocol/purity/reloaded.js';
import { freeze, storageMistake } from '../protocol/purity/storable.js';
import { NotStorable } from '../protocol/purity/stored-form.js';
import { OutsideRecording } from '../spec/stop-node.js';
import { recordingContext, storedTimerChanges, type TimerChange } from './context.js';
import {
  type Circumstances,
  type Definition,
  dismissPromise,
  type Executed,
  inPlaceWords,
  isolated,
  onLentBytes,
  thrownText,
} from './definition.js';
import { failure } from './language.js';

const migrated = (
  service: Definition,
  state: unknown,
  nowMs: number,
  reloads: boolean,
  sharesTimerArguments: boolean,
): Executed => {
  const failed = (why: string): Executed => ({
    state,
    reply: failure(`migrate of version ${service.version} ${why}`),
  });
  const timerChanges: TimerChange[] = [];
  freeze(state);
  try {
    const next = service.migrate?.(state, recordingContext(service, nowMs, timerChanges, sharesTimerArguments));
    if (dismissPromise(next)) return failed('returned a promise: it must not be asynchronous');
    if (next === undefined) return failed('returned nothing: return the new state');
    const stored = reloads ? storedAfter(state, next, 'request') : next;
    const again = (view: unknown): unknown => {
      const changes: TimerChange[] = [];
      return [service.migrate?.(view, recordingContext(service, nowMs, changes, sharesTimerArguments)), changes];
    };
    const seeksAll = reloads && seeksHiddenWrites() && mayHideWritesIndirectly();
    const writeRule = seeksAll ? 'lost' : (screenedWrites() ?? 'none');
    if (breaksWriteRule(writeRule, 'migrate', [state], again, seeksAll || (seeksHiddenWrites() && mayCatchWrites())))
      return failed(inPlaceWords);
    if (reloads) return { state: stored, reply: 'ok', timerChanges: storedTimerChanges(timerChanges) };
    const unstorable = storageMistake(state, next);
    return unstorable === undefined ? { state: next, reply: 'ok', timerChanges } : failed(`failed: ${unstorable}`);
  } catch (thrown) {
    if (thrown instanceof OutsideRecording) throw thrown;
    if (thrown instanceof NotStorable) return failed(`failed: ${thrown.message}`);
    const why = isWriteRefused(thrown) ? inPlaceWords : `threw ${thrownText(thrown)}`;
    return { ...failed(why), thrown };
  }
};

/** Converts a state of `service.previous`. On a mistake, the reply is a failure and the state is unchanged. */
export const executeMigration = (
  service: Definition,
  given: unknown,
  nowMs: number,
  reloads = isReloading(),
  {
    sharesTimerArguments = false,
    sharesBytes = false,
  }: Pick<Circumstances, 'sharesTimerArguments' | 'sharesBytes'> = {},
): Executed => {
  const run = (own: unknown): Executed =>
    isolated('migrate', own, reloads, () => migrated(service, own, nowMs, reloads, sharesTimerArguments));
  if (!reloads) return run(given);
  const before = asReloaded(given, { initial: service.previous?.init });
  const executed = sharesBytes ? run(before) : onLentBytes(`migrate of version ${service.version}`, before, run);
  return executed.state === before ? { ...executed, state: given } : executed;
};
