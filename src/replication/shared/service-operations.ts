/**
 * What a client can send to a service besides a plain request (src/FORMATS.md, "Operations of a service"): `@`, a JSON
 * object, and for a call a line feed and the request. No request's name starts with `@`.
 */
import { messagesOf, S } from '../../network/codec/fields.js';
import { guardOf, type TypeOf } from '../../network/codec/schema.js';
import type { SenderIdentity } from '../../network/sender-identity.js';
import { E } from '../../spec/prelude.js';

export const keyLengthMax = 255;
export const pageEventsMax = 1000;
export const leaseMsMax = 3_600_000;

const name = S.text(1024);

const heads = messagesOf({
  call: { key: S.nullable(S.text(keyLengthMax)), caller: S.nullable(name) },
  /** Null starts at the oldest event that is kept. */
  events: { after: S.nullable(S.nat), limit: S.int(1, pageEventsMax) },
  lastEvent: {},
  cursor: { name },
  /** Moves the cursor to `id`, unless it is further already. A `worker` also takes or renews the lease, if it can. */
  move: { name, id: S.nat, worker: S.nullable(S.text(64)), leaseMs: S.int(0, leaseMsMax) },
  drop: { name },
});

type Head = TypeOf<typeof heads>;

export type EventOperation = Exclude<Head, { readonly tag: 'call' }>;

export type Call = Extract<Head, { readonly tag: 'call' }> & { readonly request: Uint8Array };

export type ServiceOperation = Call | EventOperation;

const headGuard = guardOf(heads);

const mark = 0x40;
const lineFeed = 0x0a;

export const encodeOperation = (operation: ServiceOperation): Uint8Array => {
  if (operation.tag !== 'call') return Buffer.from(`@${JSON.stringify(operation)}`);
  const { tag, key, caller, request } = operation;
  // Without its head, a request that starts with the mark would pass for an operation, with a caller of its own.
  if (key === null && caller === null && request[0] !== mark) return request;
  return Buffer.concat([Buffer.from(`@${JSON.stringify({ tag, key, caller })}\n`), request]);
};

/** Anything malformed counts as a plain request, which the service refuses as unknown. */
export const decodeOperation = (bytes: Uint8Array): ServiceOperation => {
  const plain = { tag: 'call', key: null, caller: null, request: bytes } as const;
  if (bytes[0] !== mark) return plain;
  const end = bytes.includes(lineFeed) ? bytes.indexOf(lineFeed) : bytes.length;
  const head = E.toUnion(E.tryCatch((): unknown => JSON.parse(Buffer.from(bytes.subarray(1, end)).toString()), String));
  if (!headGuard.is(head)) return plain;
  return head.tag === 'call' ? { ...head, request: bytes.subarray(end + 1) } : head;
};

/** The caller that a service sees. A client's own claim is ignored. */
export const callerOf = ({ caller }: Call, { name, isTrusted }: SenderIdentity): string | null =>
  isTrusted ? caller : name;

/** `bytes`, with the caller that `sender` is entitled to. */
export const attributed = (bytes: Uint8Array, sender: SenderIdentity): Uint8Array => {
  const operation = decodeOperation(bytes);
  return operation.tag === 'call' ? encodeOperation({ ...operation, caller: callerOf(operation, sender) }) : bytes;
};

export const readsEvents = ({ tag }: EventOperation): boolean => tag !== 'move' && tag !== 'drop';

/** The reply to `events`. Each value is the JSON that `jsonOf` has written. */
export interface PageReply {
  readonly events: readonly (readonly [id: number, name: string, json: string])[];
  /** The ID after which the next page starts. */
  readonly next: number;
  readonly lastId: number;
}

/** The reply to `cursor` and `move`. */
export interface CursorReply {
  /** The ID of the last event that the consumer has passed. */
  readonly cursor: number;
  readonly lastId: number;
  /** The number of events after the cursor. */
  readonly lag: number;
  /** For a worker: whether it holds the lease. */
  readonly isActive?: boolean;
}

/** The refusals of the store itself, by the start of their text. Replies hold these, so they are a format. */
export const refusalStarts = {
  QuotaFull: 'OOM: the request would exceed ',
  KeyReused: 'KEY_REUSED: this idempotency key ',
  EventsGone: 'EVENTS_GONE: the events after ',
  NoConsumer: 'NO_CONSUMER: the service has no consumer ',
} as const;

export type StoreRefusal = keyof typeof refusalStarts;

export const storeRefusalIn = (error: string): StoreRefusal | undefined =>
  (Object.keys(refusalStarts) as StoreRefusal[]).find((tag) => error.startsWith(refusalStarts[tag]));

/** Why `key` cannot be an idempotency key; `undefined` if it can. */
export const keyProblem = (key: unknown): string | undefined =>
  typeof key === 'string' && key.length > 0 && key.length <= keyLengthMax && key.isWellFormed()
    ? undefined
    : `an idempotency key must be a string of 1 to ${keyLengthMax} characters, such as a UUID`;

export const needsEffectsWords =
  'idempotency keys and events need protocol version 10, which is not active yet: finish the upgrade first';

/** Rewords the refusal of an operation by a cluster that is below protocol version 10. */
export const explainedOperation = (error: string): string =>
  /^\S+ has no request .@\{/.test(error) ? needsEffectsWords : error;
