/**
 * The two most common commands, read where they lie: a Get, and a Set without a condition of a value of up to a KiB,
 * both of a key below 256 bytes. Decoding one makes views, which cost more than the command itself does.
 */
import { textOfKeyAt } from '../../../key-value/commands.js';
import { binLength, writeBin } from '../../../network/codec/bin.js';
import { BytePool } from '../../../network/codec/byte-pool.js';
import { encodeCommand, replyCodec } from './kv-commands.js';

const none = new Uint8Array();

// A Set's bytes, as the codec tells them: a list, the tag, a byte string behind its length, another one, the condition.
const [list, tag, shortBytes, , , , always] = encodeCommand({ tag: 'set', key: none, value: none, when: 'always' });
const [getList, getTag] = encodeCommand({ tag: 'get', key: none });
const [replyList, replyTag] = replyCodec.encode({ tag: 'value', value: none });

/** MessagePack's `bin 16`: a byte string whose length takes two bytes, and could not do with one. */
const longerBytes = 0xc5;

const keyFrom = 4;
const valueBytesMax = 1024;

/** Where the byte string begins whose header is at `at`, if it is short and ends at `to`. */
const beginning = (operation: Uint8Array, at: number, to: number): number | undefined => {
  if (operation[at] === shortBytes) return operation[at + 1] === to - (at + 2) ? at + 2 : undefined;
  const length = to - (at + 3);
  if (operation[at] !== longerBytes || length < 256 || length > valueBytesMax) return undefined;
  return operation[at + 1] === length >> 8 && operation[at + 2] === (length & 255) ? at + 3 : undefined;
};

/** Such a Set: its key as text, and where its value lies in the operation. */
export interface ShortSet {
  readonly key: string;
  readonly valueFrom: number;
  readonly valueTo: number;
}

/** The Set that the codec would decode from `operation`; `undefined` for any other bytes. Never throws. */
export const shortSetIn = (operation: Uint8Array): ShortSet | undefined => {
  const valueTo = operation.length - 1;
  if (valueTo < keyFrom || operation[0] !== list || operation[1] !== tag || operation[2] !== shortBytes)
    return undefined;
  const keyLength = operation[keyFrom - 1] as number;
  const valueFrom = beginning(operation, keyFrom + keyLength, valueTo);
  if (valueFrom === undefined || operation[valueTo] !== always) return undefined;
  return { key: textOfKeyAt(operation, keyFrom, keyLength), valueFrom, valueTo };
};

/** The key, as text, of the Get that the codec would decode from `operation`; `undefined` for any other bytes. */
export const shortGetIn = (operation: Uint8Array): string | undefined => {
  const keyLength = operation.length - keyFrom;
  if (operation[0] !== getList || operation[1] !== getTag || operation[2] !== shortBytes) return undefined;
  return operation[keyFrom - 1] === keyLength ? textOfKeyAt(operation, keyFrom, keyLength) : undefined;
};

const replies = new BytePool();

/** The reply to a Get that found `value`, as the codec would write it, but in one copy; the caller's own. */
export const replyWith = (value: Uint8Array): Uint8Array => {
  const reply = replies.take(2 + binLength(value));
  reply[0] = replyList as number;
  reply[1] = replyTag as number;
  writeBin(value, reply, 2);
  return reply;
};
