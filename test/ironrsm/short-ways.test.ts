/** The short ways of Sets and Gets, held against the codec: host and judge share them, so no judge sees one err. */
import { expect, test } from 'vitest';
import { commandCodec, encodeCommand, kv, replyCodec } from '../../src/replication/shared/applications/kv.js';
import { shortGetIn, shortSetIn } from '../../src/replication/shared/applications/kv-short-ways.js';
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
      const states = [kv.apply(kv.initial, operation, 0).state, kv.applyMany(kv.initial, [operation], 0).state];
      // A long value that is most of its buffer stays a view.
      if (byCodec(operation) !== undefined) operation.fill(0);
      for (const { values } of states) expect([...values]).toEqual([[text(bytesOf(keyLength)), bytesOf(valueLength)]]);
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

const getOf = (keyLength: number): Uint8Array => encodeCommand({ tag: 'get', key: bytesOf(keyLength) });

test('and so is a Get', () => {
  const keyByCodec = (operation: Uint8Array): string | undefined => {
    const command = commandCodec.decode(operation);
    const key = E.isRight(command) && command.right.tag === 'get' ? command.right.key : undefined;
    return key !== undefined && key.length < 256 ? text(key) : undefined;
  };
  for (const operations of [0, 2, 255, 256].map(getOf).map(variantsOf))
    expect(operations.map(shortGetIn)).toEqual(operations.map(keyByCodec));
});

test.each([0, 1, 255, 256, 1021, 65_535, 65_536])('a Get of %i bytes has the reply that the codec writes', (length) => {
  const { state } = kv.apply(kv.initial, setOf(2, length), 0);
  const expected = replyCodec.encode({ tag: 'value', value: bytesOf(length) });
  const got = kv.apply(state, getOf(2), 0);
  expect([got.state === state, got.timeless, text(got.reply)]).toEqual([true, true, text(expected)]);
  got.reply.fill(0);
  expect(text(kv.apply(state, getOf(2), 0).reply)).toBe(text(expected));
  expect(kv.apply(state, getOf(3), 0).reply).toEqual(replyCodec.encode({ tag: 'value', value: null }));
});
