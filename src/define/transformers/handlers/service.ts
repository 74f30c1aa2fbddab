/** Event handlers that implement a service. An output message holds its reply as JSON, whatever the request was. */

import { S } from '../../../network/codec/fields.js';
import type { Schema } from '../../../network/codec/schema.js';
import { UnsupportedValue } from '../../../protocol/values/kind.js';
import type { Tagged } from '../../../refinement/cluster/cluster.js';
import { noteRequest } from '../../../refinement/user-code.js';
import { isRefusal, type Request } from '../../../services/api.js';
import { failure, fromJson, jsonOf, refusal, resultBytesMax } from '../../../services/language.js';
import type { ParameterTable } from '../../../spec/constants.js';
import type { Timeless } from '../../checks/service-exploration.js';
import type { Carrier } from '../../clients/service-clients.js';
import { noticingWrites } from './ignored-writes.js';
import type { HandlerContext, Handlers } from './protocol.js';

export const outputSchema: Schema<string> = S.text(resultBytesMax);

export const handlerCarrier: Carrier<Tagged & { readonly input?: Request; readonly output?: string }> = {
  request: (input, seqno) => ({ tag: 'input', seqno, input }),
  requestIn: ({ tag, input }) => (tag === 'input' ? input : undefined),
  replyIn: ({ tag, output = '' }) => (tag === 'output' ? fromJson(output) : undefined),
};

/** The client checks the result against its request's type. A result that cannot be sent fails only its request. */
const outputOf = (reply: unknown): string => {
  if (reply === undefined) return jsonOf(failure("a handler replied with undefined: pass the result, null or 'ok'"));
  try {
    const json = jsonOf(isRefusal(reply) ? refusal(reply.error) : reply);
    if (Buffer.byteLength(json) <= resultBytesMax) return json;
    return jsonOf(failure(`a result is larger than ${resultBytesMax} bytes: return it in pages`));
  } catch (error) {
    if (!(error instanceof UnsupportedValue)) throw error;
    return jsonOf(failure('a result holds a Map, a Set or an instance of a class: use arrays and plain objects'));
  }
};

/** `given`, with a context that encodes the replies of a service, and that suits the default model. */
export const adapted = <State, M, In, Out, P extends ParameterTable>(
  given: Handlers<State, M, In, Out, P>,
  hasService: boolean,
): Handlers<State, M, In, Out, P> => {
  const { onStart, onMessage, onTimeout } = given;
  const onInput = hasService && given.onInput ? noticingWrites(given.onInput) : given.onInput;
  const own = (context: HandlerContext<M, Out, P> & Timeless): HandlerContext<M, Out, P> => ({
    ...context,
    ...(hasService && { reply: (request, reply) => context.reply(request, outputOf(reply) as Out) }),
    ...(context.timeless && { setTimeout: () => context.setTimeout(0) }),
  });
  return {
    ...given,
    ...(onStart && { onStart: (state, context) => onStart(state, own(context)) }),
    ...(onInput && {
      onInput: (state, input, request, context) => {
        if (hasService) noteRequest((input as Request).tag);
        return onInput(state, input, request, own(context));
      },
    }),
    ...(onMessage && { onMessage: (state, message, from, context) => onMessage(state, message, from, own(context)) }),
    ...(onTimeout && { onTimeout: (state, context) => onTimeout(state, own(context)) }),
  };
};
