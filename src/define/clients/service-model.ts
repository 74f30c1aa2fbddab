/** A service as a linearizability model. */

import type { CallModel } from '../../checks/linearizability/models/call-model.js';
import { uncheckedModel } from '../../checks/linearizability/models/unchecked.js';
import { type Call, callKey, isError, type Result } from '../../checks/linearizability/value.js';
import { plainText } from '../../protocol/values/plain.js';
import { equalValues, showValue } from '../../refinement/values/index.js';
import { type Definition, execute } from '../../services/definition.js';
import { isFailure, jsonOf } from '../../services/language.js';
import { E, O } from '../../spec/prelude.js';

type Model = CallModel<unknown, Call, Result>;

const read: Model['read'] = (op, output) => (isFailure(output) ? E.left(output.error) : E.right({ op, output }));

/** Accepts the histories that the service could produce by executing the requests one at a time. */
export const modelOf = (service: Definition): Model => {
  const { name, init, language, requests } = service;
  const isAbort = ({ op }: Call, output: Result | undefined): boolean =>
    output !== undefined && isError(output) && requests.get(op)?.aborts.includes(output.error) === true;
  if (!service.linearizable) return { ...(uncheckedModel as Model), read, isAbort };
  const shown = ({ op }: Call, output: Result): string =>
    isError(output) ? `error ${output.error}` : jsonOf(language.valueOf(op, output));
  return {
    name,
    init,
    step: (before, call, output) => {
      if (isAbort(call, output)) return O.some(before);
      const { state, reply } = execute(service, before, language.requestOf(call));
      return output === undefined || equalValues(language.resultOf(call.op, reply), output) ? O.some(state) : O.none;
    },
    isAbort,
    stateKey: plainText,
    operationKey: callKey,
    readOnly: ({ op }, output) => isError(output) || requests.get(op)?.isRead === true,
    describe: (call, output) =>
      `${language.lineOf(language.requestOf(call))} -> ${output === undefined ? '?' : shown(call, output)}`,
    describeState: (state) => showValue(state),
    read,
  };
};

/**
 * For a replicated log, whose spec already checks each reply against the service at the request's position. The
 * positions must then respect real time, which needs no search over the service's states.
 */
export const positionModelOf = ({ name, language }: Definition): CallModel<number, Call, Result> => ({
  name,
  init: 0,
  step: (count, _, position = count + 1) => (position === count + 1 ? O.some(count + 1) : O.none),
  stateKey: (count) => count,
  operationKey: () => '',
  describe: (call, position = '?') =>
    `${call.op === '' ? 'an invalid request' : language.lineOf(language.requestOf(call))} -> position ${position}`,
  describeState: (count) => `${count} requests executed`,
  read,
});
