/** The host's in-place reader of Sets agrees with the codec. */
import { expect, test } from 'vitest';
import { commandCodec, encodeCommand, kv } from '../../src/replication/shared/applications/kv.js';
import { shortSetIn } from '../../src/replication/shared/applications/kv-short-ways.js';
import { E } from '../../src/spec/prelude.js';

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');

const bytesOf = (length: number): Uint8Array => Uint8Array.from({ length }, (_, i) => 0xc4 + 60 * i);

const setOf = (keyLength: number, valueLength: number): Uint8Array =>
  encodeCommand({ tag: 'set', key: bytesOf(keyLength), value: bytesOf(valueLength), when: 'always' });

const byCodec = (operation: Uint8Array) => {
  const command = commandCodec.decode(operation);
  if (E.isLeft(command) || command.right.tag !== 'set') return undefined;
  const { key, value, when } = command.right;
  return when === 'always' && key.length < 256 && value.length <= 1024 ? [text(key), text(value)] : undefined;
};

const byShortWay = (operation: Uint8Array) => {
  const set = shortSetIn(operation);
  return set && [set.key, text(operation.subarray(set.valueFrom, set.valueTo))];
};

test('Sets of all lengths are read as the codec reads them, and short values are stored as copies', () => {
  const lengths = [0, 1, 32, 33, 64, 65, 128, 255, 256, 257, 1024, 1025];
  for (const keyLength of lengths)
    for (const valueLength of lengths) {
      const operation = setOf(keyLength, valueLength);
      expect(byShortWay(operation)).toEqual(byCodec(operation));
      const expected = [[text(bytesOf(keyLength)), bytesOf(valueLength)]];
      expect([...kv.apply(kv.initial, operation, 0).state.values]).toEqual(expected);
      const { values } = kv.applyMany(kv.initial, [operation], 0).state;
      // A long value that is most of its buffer stays a view.
      if (byCodec(operation) !== undefined) operation.fill(0);
      expect([...values]).toEqual(expected);
    }
});

test('a length in more bytes than it needs makes no Set', () => {
  const operation = Uint8Array.from([...setOf(0, 3)].toSpliced(4, 1, 0xc5, 0));
  expect([byShortWay(operation), byCodec(operation)]).toEqual([undefined, undefined]);
});

/** `operation` with one of its first bytes changed, added or taken out, or cut off there. */
const variantsOf = (operation: Uint8Array): readonly Uint8Array[] => {
  const right = [...operation];
  const others: number[][] = [];
  for (let at = 0; at <= Math.min(right.length, 12); at++) {
    others.push(right.slice(0, at), right.toSpliced(at, 1));
    for (let byte = 0; byte < 256; byte++) others.push(right.toSpliced(at, 1, byte), right.toSpliced(at, 0, byte));
  }
  return others.map((bytes) => Uint8Array.from(bytes));
};

test('a Set with any byte changed, added or cut off is one only where the codec says so', () => {
  for (const operations of [setOf(0, 0), setOf(2, 3), setOf(1, 256)].map(variantsOf)) {
    expect(operations.map(byShortWay)).toEqual(operations.map(byCodec));
  }
});
