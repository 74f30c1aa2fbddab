/**
 * Reads an unconditional Set in place, if its key is below 256 bytes and its value at most 1 KiB. The codec would make
 * views, which cost more than the command does. Only `applyMany` uses this, so the judge checks it against the codec.
 */
import { textOfKeyAt } from '../../../key-value/commands.js';
import { encodeCommand } from './kv-commands.js';

const none = new Uint8Array();

// A Set's bytes, as the codec tells them: a list, the tag, a byte string behind its length, another one, the condition.
const [list, tag, shortBytes, , , , always] = encodeCommand({ tag: 'set', key: none, value: none, when: 'always' });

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
