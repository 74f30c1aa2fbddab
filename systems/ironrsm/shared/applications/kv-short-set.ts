/**
 * The most common command, read where it lies: a Set without a condition, whose key and value have less than 256 bytes
 * each. Decoding it makes a view of either, which costs more than storing the value does.
 */
import { textOfKeyAt } from '../../../../src/key-value/commands.js';
import { encodeCommand } from './kv-commands.js';

const none = new Uint8Array();

// Its bytes, as the codec tells them: a list, the tag, a byte string behind its length, another one, the condition.
const [list, tag, shortBytes, , , , always] = encodeCommand({ tag: 'set', key: none, value: none, when: 'always' });

const keyFrom = 4;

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
  const valueFrom = keyFrom + keyLength + 2;
  if (valueFrom > valueTo || operation[valueFrom - 2] !== shortBytes) return undefined;
  if (operation[valueFrom - 1] !== valueTo - valueFrom || operation[valueTo] !== always) return undefined;
  return { key: textOfKeyAt(operation, keyFrom, keyLength), valueFrom, valueTo };
};
