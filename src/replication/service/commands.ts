/** The commands by which the leader's node controls a service through the log. */

import { isStackOverflow } from '../../protocol/purity/call-stack.js';
import { E } from '../../spec/prelude.js';
import { type Definition, execute } from '../../system/service/definition.js';
import { reportFailure } from '../../system/service/failures.js';
import type { ServiceCommand } from '../shared/application.js';
import { commandValuesMax, requestDigest } from '../shared/requests.js';
import { activeDefinition, definitionAt, requestOf } from './execution.js';
import type { ManagedState } from './state.js';
import { migratedTo } from './switch.js';

/** Switches to `version`. It names the failures so far, so that a duplicate does not repeat a migration that failed. */
export const switchCommand = (version: number, { failedSwitches }: ManagedState): ServiceCommand => ({
  command: 'switch',
  values: [version, failedSwitches],
});

/** Throws a `StopNode` at a switch to a version that this code lacks. */
export const executeCommand = (
  latest: Definition,
  app: ManagedState,
  { command, values }: ServiceCommand,
  nowMs: number,
): ManagedState => {
  if (command !== 'switch') {
    const others = app.overflows.filter((digest) => !values.includes(digest));
    return { ...app, overflows: command === 'allow' ? others : [...others, ...values].slice(-commandValuesMax) };
  }
  const [version = 0, failedSwitches] = values;
  if (version <= app.version || failedSwitches !== app.failedSwitches) return app;
  const migrated = migratedTo(definitionAt(latest, version), app, nowMs);
  return E.isRight(migrated) ? migrated.right : { ...app, failedSwitches: failedSwitches + 1 };
};

/**
 * Tries `operations` on the caller's stack, and discards their effects. Returns the command that must precede them in the
 * log, so that exactly those fail that overflowed here.
 */
export const overflowCommand = (
  latest: Definition,
  app: ManagedState,
  operations: readonly Uint8Array[],
  nowMs: number,
): ServiceCommand | undefined => {
  const service = activeDefinition(latest, app);
  const overflows = new Set<number>();
  let { state } = app;
  for (const operation of operations) {
    const request = requestOf(service, operation);
    if (E.isLeft(request)) continue;
    const executed = execute(service, state, request.right, { nowMs });
    state = executed.state;
    if (!isStackOverflow(executed.thrown)) continue;
    reportFailure(service.name, request.right.tag, executed);
    overflows.add(requestDigest(operation));
  }
  if ([...overflows].some((digest) => !app.overflows.includes(digest)))
    return { command: 'fail', values: [...overflows].slice(0, commandValuesMax) };
  if (app.overflows.length === 0) return undefined;
  const digests = new Set(operations.map(requestDigest));
  const values = app.overflows.filter((digest) => digests.has(digest) && !overflows.has(digest));
  return values.length === 0 ? undefined : { command: 'allow', values };
};
