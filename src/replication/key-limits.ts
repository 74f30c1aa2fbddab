/** Which requests of a replicated application a limited key may send. Whatever is not recognized is refused. */
import type { KeyLimit } from '../network/encryption/key-ring.js';
import { E } from '../spec/prelude.js';
import type { AnyApplication } from './shared/application.js';
import { kv } from './shared/applications/kv.js';
import { isReading, operationCodec } from './shared/applications/kv-commands.js';
import { parted, type ServiceMessage } from './shared/messages.js';

export interface NamedRequest {
  readonly name: string;
  readonly isRead: boolean;
  /** For an operation on events: the consumers in whose name it may be sent. */
  readonly consumers?: readonly string[];
}

/** An application whose requests have names. */
export interface NamesRequests {
  /** The name of the request in `operation`, and whether every version that could execute it declares a read. */
  requestIn(app: unknown, operation: Uint8Array): NamedRequest;
}

/** Whether a key with `limit` may send one operation to `application`, whose state is `app`. */
export const permitsOperation = (
  application: AnyApplication,
  app: unknown,
  operation: Uint8Array,
  limit: KeyLimit,
): boolean => {
  if (limit === 'backup') return false;
  // This throws on a node that lacks the active code.
  const named = E.tryCatch(() => (application as Partial<NamesRequests>).requestIn?.(app, operation), String);
  if (E.isLeft(named) || named.right === undefined) return false;
  const { name, isRead, consumers = [name] } = named.right;
  return limit === 'read' ? isRead : consumers.some((one) => limit.includes(one));
};

const isKvRead = (operation: Uint8Array): boolean => {
  const decoded = operationCodec.decode(operation);
  return E.isRight(decoded) && isReading(decoded.right);
};

/**
 * The test of a limited key's messages. `configured` is the application as the configuration names it, and
 * `ofModule` tests the operations of any but the key-value store. A request executes as a whole, so all of its
 * operations must pass.
 */
export const messagePermits =
  (configured: string | undefined, ofModule: (operation: Uint8Array, limit: KeyLimit) => boolean) =>
  (message: ServiceMessage, limit: KeyLimit): boolean => {
    if (message.tag === 'open' || message.tag === 'close') return true;
    if (message.tag !== 'request' && message.tag !== 'read') return false;
    const operations = parted(message.value);
    const permits = (operation: Uint8Array): boolean =>
      configured === kv.name ? limit === 'read' && isKvRead(operation) : ofModule(operation, limit);
    return operations.length > 0 && operations.every(permits);
  };
