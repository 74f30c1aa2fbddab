/** Queries the status of replicas. */
import { askAll } from '../../client/ask-all.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { type Message, serviceCodec } from '../shared/messages.js';
import { type ClientOptions, openClientTransport } from './port.js';

/** One replica's status, which is `undefined` if it did not answer. */
export interface ReplicaStatus {
  readonly address: EndPoint;
  readonly status: Message<'status'> | undefined;
}

/**
 * The status of each of `options.replicas`, in order. Waits up to `timeoutMs`. Returns `Left` if no socket can be
 * opened.
 */
export const askStatus = async (
  options: ClientOptions,
  timeoutMs: number,
): Promise<E.Either<string, readonly ReplicaStatus[]>> => {
  const opened = await openClientTransport(options);
  if (E.isLeft(opened)) return opened;
  // The nonce filters out late answers to earlier queries from the same port.
  const nonce = Math.floor(Math.random() * 2 ** 32);
  const answers = await askAll(opened.right, serviceCodec, {
    targets: options.replicas,
    message: { tag: 'statusRequest', nonce },
    answerIn: (message) => (message.tag === 'status' && message.nonce === nonce ? message : undefined),
    timeoutMs,
  });
  await opened.right.close();
  return E.right(options.replicas.map((address) => ({ address, status: answers.get(address) })));
};
