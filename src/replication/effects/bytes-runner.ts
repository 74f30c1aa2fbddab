/** Runs an application over bytes as a service with one request, so that the same limits and checks apply. */
/// <reference lib="esnext.typedarrays" />
import { S } from '../../network/codec/fields.js';
import { asOneRequest } from '../../platform/signals.js';
import { type AnyService, isRefusal } from '../../services/api.js';
import { type Definition, definitionOf, refusalAdvice } from '../../services/definition.js';
import { service } from '../../services/service.js';
import type { Application } from '../shared/application.js';
import { escapedReply, failedReply } from '../shared/failed-reply.js';
import { wireMax } from '../shared/requests.js';
import type { Draft } from './contents.js';
import { type Called, ServiceRunner } from './service-runner.js';

/** Bytes cannot be frozen, and would make each request run on a copy of the parts that it reads. */
const base64 = S.text(2 * wireMax.valueBytes);

interface Result {
  readonly reply: string;
  /** Whether it changed nothing, and did not depend on the time. */
  readonly isRead: boolean;
}

const resultOf = (
  application: Application<unknown>,
  state: unknown,
  request: string,
  nowMs: number,
): [unknown, Result] => {
  const applied = application.apply(state, Uint8Array.fromBase64(request), nowMs);
  if (!(applied?.reply instanceof Uint8Array && applied.state !== undefined))
    throw new TypeError('apply must return an object with a state and a Uint8Array reply, and cannot be asynchronous');
  const isRead = applied.state === state && (applied.timeless ?? application.apply.length <= 2);
  return [applied.state, { reply: applied.reply.toBase64(), isRead }];
};

export const serviceOverBytes = (application: Application<unknown>): Definition => {
  const definition = definitionOf(
    service({
      name: 'application',
      version: application.version ?? 1,
      init: application.initial,
      requests: {
        apply: {
          args: { request: base64 },
          returns: S.struct({ reply: base64, isRead: S.boolean }),
          timed: true,
          apply: (state, { request }, { nowMs }) => resultOf(application, state, request, nowMs),
        },
      },
    }) as AnyService,
  );
  // A reply may be as long as a message, and the name need not be valid for a service.
  const requests = [...definition.requests].map(([tag, one]) => [tag, { ...one, replyBytesMax: Infinity }] as const);
  return { ...definition, requests: new Map(requests), name: application.name };
};

export class BytesRunner extends ServiceRunner {
  override operation(draft: Draft, bytes: Uint8Array): { readonly draft: Draft; readonly reply: Uint8Array } {
    const { applied = draft, reply } = this.#applied(draft, bytes);
    if (isRefusal(reply)) return { draft, reply: failedReply(reply.error.replace(refusalAdvice, '')) };
    return { draft: applied, reply: escapedReply(Uint8Array.fromBase64((reply as Result).reply)) };
  }

  /** Nothing is declared, so only a run can tell. */
  override isPlainRead(draft: Draft, bytes: Uint8Array): boolean {
    const { reply } = this.#applied(draft, bytes);
    return !isRefusal(reply) && (reply as Result).isRead;
  }

  /** It declares no shape and no invariant that an edit could break. */
  override objection(): undefined {
    return undefined;
  }

  #applied(draft: Draft, bytes: Uint8Array): Called {
    return asOneRequest(() => this.called(draft, { tag: 'apply', request: bytes.toBase64() }, bytes), true);
  }
}
