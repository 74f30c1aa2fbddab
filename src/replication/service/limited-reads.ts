/**
 * Limits the reads that run outside the log after their rehearsal. They meet later states, and a watched read meets
 * every one.
 */

import type { ServiceCode } from '../../operations/builds/service-code.js';
import { rehearse, type UserCall } from '../../refinement/call-limiter.js';
import { E } from '../../spec/prelude.js';
import { requestDigest } from '../shared/requests.js';
import { callKey } from './aborts.js';
import { isManaged, recordsAborts } from './state.js';

/** The checks repeat a read, and one that has just passed its rehearsal should pass here too. */
const scale = 4;

const callOf = (app: unknown, operation: Uint8Array, name: string): UserCall => ({
  key: callKey(app, requestDigest(operation)),
  name,
  kind: 'request',
  scale,
});

/**
 * Runs a read within a step. An abort ends the process before the step reaches the WAL, whose replay could not repeat
 * the abort. The next process has the verdict.
 */
export const readInStep = <A>(
  code: ServiceCode,
  app: unknown,
  operation: Uint8Array,
  name: string,
  read: () => A,
): A => {
  const { limiter, screening } = code.deployment;
  // Without `screening`, the node is still replaying steps that have returned before.
  if (limiter === undefined || screening === undefined || limiter.isRunning) return read();
  return isManaged(app) && recordsAborts(app) ? limiter.run(callOf(app, operation, name), read) : read();
};

/** Runs a read between steps. Returns `undefined` if it is aborted. */
export const readBetweenSteps = <A>(
  code: ServiceCode,
  app: unknown,
  operation: Uint8Array,
  name: string,
  read: () => A,
): A | undefined => {
  const rehearser = code.deployment.screening?.rehearser;
  if (rehearser === undefined) return read();
  const result = rehearse(rehearser, callOf(app, operation, name), read);
  return E.isRight(result) ? result.right : undefined;
};
