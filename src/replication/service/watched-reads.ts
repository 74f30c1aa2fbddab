/** Finds out what the reply to a watched read depends on. */

import type { ServiceCode } from '../../operations/builds/service-code.js';
import { asUserCall } from '../../protocol/purity/detached-errors.js';
import { watchInheritedObjects } from '../../protocol/purity/inherited-objects.js';
import { type Loan, lending } from '../../protocol/purity/loan.js';
import { requestContext } from '../../services/context.js';
import type { Definition } from '../../services/definition.js';
import { failureJsonStart, jsonOf } from '../../services/language.js';
import { requestOf } from '../../services/logged-request.js';
import { bytesOf, textOf } from '../../services/machine.js';
import { type Holds, tracked } from '../../services/watch/dependencies.js';
import { equalBytes } from '../../spec/bytes.js';
import { E } from '../../spec/prelude.js';
import { isStore } from '../effects/store.js';
import { activeDefinition } from './execution.js';
import { readBetweenSteps } from './limited-reads.js';
import { seenStateOf } from './state.js';

/** An application that has `dependenciesOf` for its own code. */
export interface TracksReads {
  dependenciesOf(app: unknown, operation: Uint8Array, reply: Uint8Array): Holds | undefined;
  /** Runs `read` under the node's limits. An aborted read has a reply of its own, so its watchers ask again. */
  limitedRead(app: unknown, operation: Uint8Array, read: () => Uint8Array): Uint8Array;
}

/** Repeats a read on a view of `state`. Returns a test for the states in which its reply is still `reply`. */
export const readDependencies = (
  service: Definition,
  state: unknown,
  operation: Uint8Array,
  reply: Uint8Array,
  caller: string | null = null,
): Holds | undefined => {
  const request = requestOf(service, operation);
  const definition = E.isRight(request) ? service.requests.get(request.right.tag) : undefined;
  if (E.isLeft(request) || definition?.isRead !== true || definition.isTimed) return undefined;
  // A failure may have its cause outside the state, such as a limit.
  if (textOf(reply).startsWith(failureJsonStart)) return undefined;
  const undoWrites = watchInheritedObjects();
  // Some code can tell a view from the state. Only an equal reply shows that the repetition read the same parts.
  const repeated = (loan: Loan | undefined): Holds | undefined => {
    const { view, finish } = tracked(state, (value) => loan?.lend(value) ?? value);
    const args = service.language.argumentsOf(request.right);
    const context = requestContext(service, request.right.tag, 0, caller, { timerChanges: [], events: [] });
    const returned = asUserCall(request.right.tag, () => definition.apply(view, args, context));
    return equalBytes(bytesOf(jsonOf(Array.isArray(returned) ? returned[1] : returned)), reply) ? finish() : undefined;
  };
  const holds = E.tryCatch(() => lending(repeated), E.toError);
  undoWrites();
  return E.isRight(holds) ? holds.right : undefined;
};

/** A test for the application states in which the reply is the same; `undefined` if any change may alter it. */
export const dependenciesOf = (
  code: ServiceCode,
  app: unknown,
  operation: Uint8Array,
  reply: Uint8Array,
): Holds | undefined => {
  const service = activeDefinition(code, app);
  const holds = readDependencies(service, seenStateOf(app), operation, reply);
  return (
    holds && ((later) => !isStore(later) && holds(seenStateOf(later)) && activeDefinition(code, later) === service)
  );
};

export const watchedReads = (code: ServiceCode): TracksReads => {
  const limited = <A>(app: unknown, operation: Uint8Array, work: () => A): A | undefined => {
    const request = requestOf(activeDefinition(code, app), operation);
    return readBetweenSteps(code, app, operation, E.isRight(request) ? request.right.tag : 'a read', work);
  };
  return {
    dependenciesOf: (app, operation, reply) =>
      limited(app, operation, () => dependenciesOf(code, app, operation, reply)),
    limitedRead: (app, operation, read) => limited(app, operation, read) ?? new Uint8Array(),
  };
};
