/** The model of a service that does not claim to be linearizable. */
import { E, O } from '../../../spec/prelude.js';
import { type Call, callKey, callText, isError, type Result } from '../value.js';
import type { CallModel } from './call-model.js';

/** The reply that the checker's self-test records, and that no model expects. */
export const selfTestError = { error: 'canary' } as const;

/** Accepts every reply except `selfTestError`. */
export const uncheckedModel: CallModel<null, Call, Result> = {
  name: 'none',
  init: null,
  step: (_, __, output = null) => (isError(output) && output.error === selfTestError.error ? O.none : O.some(null)),
  stateKey: () => '',
  partition: callKey,
  operationKey: callKey,
  readOnly: () => true,
  describe: callText,
  describeState: () => 'any',
  read: (op, output) => E.right({ op, output }),
};
