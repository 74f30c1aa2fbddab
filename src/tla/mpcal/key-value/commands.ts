/** Executes the stores' common commands with the requests of a deployed spec. */

import type { RequestFailure } from '../../../define/tools/answer.js';
import { applied } from '../../../key-value/applied.js';
import type { Command, Expected, Outcome } from '../../../key-value/commands.js';
import { equalBytes } from '../../../spec/bytes.js';
import { E } from '../../../spec/prelude.js';
import type { StoreRequest } from './requests.js';
import { bytesOfString, stringOfBytes } from './strings.js';

/** A value, or why a request has none. */
export type Reply<A> = E.Either<RequestFailure, A>;

/** Sends one request, and resolves to the `result` of its reply. */
export type Send = (request: StoreRequest) => Promise<Reply<unknown>>;

/** Nodes copy requests as text, in batches. Much larger values would delay heartbeats and cause elections. */
export const limits = { keyBytesMax: 1024, valueBytesMax: 32 * 1024 } as const;

const conflictsMax = 1000;

const notExecuted = (tag: string, why: string): Reply<never> =>
  E.left({ tag, message: `${why}; nothing was executed`, known: 'not executed' });

const wrongResult = (request: StoreRequest, result: unknown, expected: string): Reply<never> =>
  E.left({
    tag: 'WrongResult',
    message: `the spec answered "${request[0]}" with ${JSON.stringify(result)}; expected ${expected}`,
    known: 'executed',
  });

const read = async (send: Send, key: Uint8Array): Promise<Reply<Uint8Array | null>> => {
  const request = ['get', stringOfBytes(key)] as const;
  const reply = await send(request);
  if (E.isLeft(reply)) return reply;
  if (typeof reply.right === 'string') return E.right(bytesOfString(reply.right));
  return reply.right === null ? E.right(null) : wrongResult(request, reply.right, 'a string or a model value');
};

const write = async (send: Send, request: StoreRequest): Promise<Reply<boolean>> => {
  const reply = await send(request);
  if (E.isLeft(reply)) return reply;
  return typeof reply.right === 'boolean' ? E.right(reply.right) : wrongResult(request, reply.right, 'a Boolean');
};

/** The request that replaces `old` with `value`. Null is an absent key, and at most one of the two is null. */
const swapOf = (key: Uint8Array, old: Uint8Array | null, value: Uint8Array | null): StoreRequest => [
  old === null ? 'create' : value === null ? 'cad' : 'cas',
  ...[key, old, value].flatMap((bytes) => (bytes === null ? [] : stringOfBytes(bytes))),
];

/** The request of a write that needs no read. */
const directWriteOf = (command: Command): StoreRequest | undefined => {
  const { key } = command;
  if (command.tag === 'delete') return ['del', stringOfBytes(key)];
  if (command.tag === 'compareAndSet') return swapOf(key, command.old, command.value);
  if (command.tag !== 'set' || command.when === 'present') return undefined;
  return [command.when === 'always' ? 'put' : 'create', stringOfBytes(key), stringOfBytes(command.value)];
};

const sameValue = (a: Uint8Array | null, b: Uint8Array | null): boolean =>
  a === null || b === null ? a === b : equalBytes(a, b);

/**
 * Executes commands on one key atomically, if the key holds what is `expected`; otherwise resolves to null. It reads
 * the key, computes the new value, and stores that value only if the key still holds the old one.
 */
export const executeAll = async (
  send: Send,
  commands: readonly Command[],
  expected: readonly Expected[],
): Promise<Reply<readonly Outcome[] | null>> => {
  const [key, ...others] = [...commands, ...expected].map((one) => one.key);
  if (key === undefined) return E.right([]);
  if (!others.every((other) => equalBytes(other, key)))
    return notExecuted('KeysApart', 'KEYS_APART: this store can use only one key atomically');
  for (let conflicts = 0; conflicts < conflictsMax; conflicts++) {
    const old = await read(send, key);
    if (E.isLeft(old)) return old;
    if (!expected.every(({ value }) => sameValue(value, old.right))) return E.right(null);
    let value = old.right;
    const outcomes: Outcome[] = [];
    for (const command of commands) {
      const after = applied({ value: value ?? undefined, endsAtMs: Infinity }, command, { ...limits, timeMs: 0 });
      if (after.endsAtMs !== Infinity) return notExecuted('Unsupported', 'this store has no expiry');
      value = after.value ?? null;
      outcomes.push(after.outcome);
    }
    const swapped = sameValue(value, old.right) ? E.right(true) : await write(send, swapOf(key, old.right, value));
    if (E.isLeft(swapped)) return swapped;
    if (swapped.right) return E.right(outcomes);
  }
  return notExecuted('Contended', `other clients changed the key ${conflictsMax} times in a row`);
};

/** Executes one command, with a single request if the spec has one for it. */
export const execute = async (send: Send, command: Command): Promise<Reply<Outcome>> => {
  const { keyBytesMax, valueBytesMax } = limits;
  if (command.key.length > keyBytesMax)
    return notExecuted('KeyTooLong', `KEY_TOO_LONG: the key is longer than the limit of ${keyBytesMax} bytes`);
  const values = ['value' in command ? command.value : null, 'old' in command ? command.old : null];
  if (values.some((value) => (value?.length ?? 0) > valueBytesMax))
    return notExecuted(
      'ValueTooLarge',
      `VALUE_TOO_LARGE: the value is longer than the limit of ${valueBytesMax} bytes`,
    );
  if (command.tag === 'get') {
    const value = await read(send, command.key);
    return E.isLeft(value) ? value : E.right({ tag: 'value', value: value.right });
  }
  const direct = directWriteOf(command);
  if (direct !== undefined) {
    const done = await write(send, direct);
    return E.isLeft(done) ? done : E.right({ tag: 'done', done: done.right });
  }
  const outcomes = await executeAll(send, [command], []);
  return E.isLeft(outcomes) ? outcomes : E.right(outcomes.right?.[0] as Outcome);
};
