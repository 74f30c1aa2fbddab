/**
 * Fails a request that is not deterministic, instead of stopping its node. Such a request is in the log by then, and
 * would stop every replica at each start. Clocks and random sources give fixed readings, so all replicas decide alike.
 */
import { stepMode } from '../protocol/purity/mode.js';
import { NotDeterministic } from '../protocol/purity/pure.js';
import type { Refusal } from './api.js';
import { reportFailure, reportResult } from './failures.js';
import { failure } from './language.js';

/** Whether `error` fails only one call of the function `name`. A checker reports it instead, with its cause. */
export const failsAlone = (error: unknown, name: string): error is NotDeterministic =>
  error instanceof NotDeterministic && error.step === name && !stepMode().reportsWrites;

/** Reports `thrown`, and returns the reply. It leaves out the cause, whose path may differ from one run to the next. */
export const nondeterminismFailure = (service: string, tag: string, thrown: NotDeterministic): Refusal => {
  const reply = failure(
    `${tag} is not deterministic, so nothing was changed: it must not depend on a clock, a random source or a variable of its module`,
  );
  reportFailure(service, tag, { reply, thrown });
  reportResult(tag, reply);
  return reply;
};
