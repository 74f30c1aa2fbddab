/**
 * The WAL holds a digest of each change to a user's state, so that replay can detect that the user's code was edited.
 * Comparing packets is not enough: a follower sends no replies, and a reply such as 'ok' says nothing about the state.
 */

import type { StepRecord } from '../../host/step/step-io.js';
import type { Problem } from '../../platform/problem.js';
import type { SystemDefinition } from '../../refinement/definition.js';
import { refineStep } from '../../refinement/host/macro-step.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { declareVersionAdvice, requestsDuring } from '../../refinement/user-code.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { changeDigest } from './change-digest.js';
import type { Replay } from './replay.js';

type StateDigest = NonNullable<StepRecord<unknown>['stateDigest']>;

/**
 * Returns a function that computes each step's digest from the user's state after that step. `recovered` is the
 * starting state, or `undefined` on a new node. A new node's first digest covers the whole state, because no checkpoint
 * holds the initial state.
 */
export const stepDigests = (recovered: unknown): ((state: unknown) => StateDigest) => {
  let last = recovered;
  return (state) => {
    const before = last;
    last = state;
    const digest = changeDigest(before, state);
    return before === undefined ? { whole: digest } : digest;
  };
};

/** Whether a replayed step changed the user's state as the original step did. */
const matchesDigest = (digest: StateDigest, before: unknown, after: unknown): boolean =>
  typeof digest === 'number' ? digest === changeDigest(before, after) : digest.whole === changeDigest(undefined, after);

/**
 * If a replayed step shows that the code was edited, returns the error text that follows the step's name. `after` is
 * absent if the protocol did not allow the step at all, as when a reply has changed.
 */
export const editIn = <T extends HostTypes>(
  { userCode }: SystemDefinition<T>,
  { refinement, constants }: Replay,
  me: EndPoint,
  record: StepRecord<unknown>,
  before: T['state'],
  after: T['state'] | undefined,
): string | undefined => {
  const [{ stateDigest }, stateOf] = [record, userCode?.stateOf];
  if (stateDigest === undefined || stateOf === undefined) return undefined;
  // Release 0.4.0 also wrote digests for the built-in etcd store, whose state later releases may extend.
  if (userCode?.machineOf && userCode.machineOf(constants) === undefined) return undefined;
  if (after !== undefined && matchesDigest(stateDigest, stateOf(before), stateOf(after))) return undefined;
  const names = requestsDuring(() => refineStep(refinement, me, before, record)).map((name) => `"${name}"`);
  const unnamed = typeof stateDigest === 'number' ? 'a request, its declaration or a handler' : 'the initial state';
  const cause = names.length === 0 ? unnamed : `the request ${names.join(' or ')}`;
  const found = after === undefined ? 'gives other messages' : 'gives another state';
  return `${found} than when it was written, because ${cause}`;
};

/** Completes a `symptom`, which ends with a result of `editIn`, by its usual cause. */
export const blamingEdit = (symptom: string): string => `${symptom} has changed under the same version`;

/** The refusal of a WAL for `symptom`. `evidence` is further sentences, each followed by a space. */
export const replayDiffers = (symptom: string, evidence = ''): Problem => ({
  code: 'replayDiffers',
  message: `${blamingEdit(symptom)}. ${evidence}Start the code that wrote the WAL, and stop it with SIGTERM. ${declareVersionAdvice}`,
  symptom,
});

/** That refusal, for a node that runs the code that has written the WAL. */
export const withoutBlame = (symptom: string): Problem => ({
  code: 'replayDiffers',
  message: `${symptom} depends on something that a restart does not keep, such as which objects are the same, or a variable of the module. The code is unchanged. Run "ironkeel check" on the module to find the cause. If a majority of the members runs, move this node's data directory away and start it with --join. Otherwise --accept-changed-code computes the results again, and they may differ from the acknowledged ones`,
  symptom,
});

/** The `symptom` of `problem`, if it is such a refusal. */
export const symptomIn = (problem: Problem): string | undefined =>
  typeof problem === 'object' && problem.code === 'replayDiffers' ? problem.symptom : undefined;
