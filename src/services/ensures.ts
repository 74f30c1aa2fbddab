/** Checks the `ensures` claims of one executed request. */
import { asUserCall } from '../protocol/purity/detached-errors.js';
import { lending } from '../protocol/purity/loan.js';
import { freeze } from '../protocol/purity/storable.js';
import { OutsideRecording } from '../spec/stop-node.js';
import type { Request } from './api.js';
import { type Definition, dismissPromise, type Executed } from './definition.js';
import { isFailure } from './language.js';

/** What `claim` returns for the frozen `args`. A write to their bytes throws, as one to any other part does. */
export const verdictOf = <A extends readonly unknown[]>(claim: (...args: A) => unknown, ...args: A): unknown =>
  lending((loan) => {
    if (loan === undefined) return claim(...args);
    const verdict = claim(...(args.map((argument) => loan.lend(argument)) as unknown as A));
    if (!loan.showsWrite()) return verdict;
    dismissPromise(verdict);
    throw new TypeError('a claim must not write to the bytes that it judges: copy them first');
  });

/** Calls a user's claim about a step. Only `true` holds, so a forgotten `return` cannot turn a claim off. */
export const claimHolds = <A extends readonly unknown[]>(claim: (...args: A) => unknown, ...args: A): boolean => {
  // A claim must not change the state that it judges, which a leader is about to log.
  for (const argument of args) freeze(argument);
  try {
    const verdict = asUserCall('a claim', () => verdictOf(claim, ...args));
    return !dismissPromise(verdict) && verdict === true;
  } catch (thrown) {
    if (thrown instanceof OutsideRecording) throw thrown;
    return false;
  }
};

/**
 * The name of the first claim that the execution of `request` on `before` breaks, if any. A claim that throws is
 * broken. Claims also judge a refusal, but not an internal error, which is a failure already.
 */
export const brokenEnsures = (
  service: Definition,
  before: unknown,
  request: Request,
  { state, reply }: Pick<Executed, 'state' | 'reply'>,
): string | undefined => {
  const claims = Object.entries(service.requests.get(request.tag)?.ensures ?? {});
  if (claims.length === 0 || isFailure(reply)) return undefined;
  const args = service.language.argumentsOf(request);
  return claims.find(([, claim]) => !claimHolds(claim, before, args, reply, state))?.[0];
};
