/** Finds out what the reply to a watched read depends on. */

import type { ServiceCode } from '../../operations/builds/service-code.js';
import { asUserCall } from '../../protocol/purity/detached-errors.js';
import { watchInheritedObjects } from '../../protocol/purity/inherited-objects.js';
import { jsonOf } from '../../services/language.js';
import { bytesOf } from '../../services/machine.js';
import { type Holds, tracked } from '../../services/watch/dependencies.js';
import { equalBytes } from '../../spec/bytes.js';
import { E } from '../../spec/prelude.js';
import { activeDefinition, requestOf } from './execution.js';
import { readBetweenSteps } from './limited-reads.js';
import { seenStateOf } from './state.js';

/** An application that has `dependenciesOf` for its own code. */
export interface TracksReads {
  dependenciesOf(app: unknown, operation: Uint8Array, reply: Uint8Array): Holds | undefined;
  /** Runs `read` under the node's limits. An aborted read has a reply of its own, so its watchers ask again. */
  limitedRead(app: unknown, operation: Uint8Array, read: () => Uint8Array): Uint8Array;
}

const holdsIn =
  (code: ServiceCode, service: unknown, holds: Holds): Holds =>
  (app) =>
    holds(seenStateOf(app)) && activeDefinition(code, app) === service;

/**
 * Repeats a read that gave `reply`, on a view of the state. Returns a test for the application states in which the
 * reply is still the same, or `undefined` if the read has to run again after every change.
 */
export const dependenciesOf = (
  code: ServiceCode,
  app: unknown,
  operation: Uint8Array,
  reply: Uint8Array,
): Holds | undefined => {
  const service = activeDefinition(code, app);
  const request = requestOf(service, operation);
  const definition = E.isRight(request) ? service.requests.get(request.right.tag) : undefined;
  if (E.isLeft(request) || definition?.isRead !== true || definition.isTimed) return undefined;
  const { view, finish } = tracked(seenStateOf(app));
  const undoWrites = watchInheritedObjects();
  // Some code can tell a view from the state. Only an equal reply shows that the repetition read the same parts.
  const isAlike = E.tryCatch(() => {
    const args = service.language.argumentsOf(request.right);
    const returned = asUserCall(request.right.tag, () => definition.apply(view, args));
    return equalBytes(bytesOf(jsonOf(Array.isArray(returned) ? returned[1] : returned)), reply);
  }, E.toError);
  undoWrites();
  return E.isRight(isAlike) && isAlike.right ? holdsIn(code, service, finish()) : undefined;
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
