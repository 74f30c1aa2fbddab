/** The lines of a checkpoint that bypass JSON must be the ones that JSON writes and reads. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { BytePool } from '../../src/network/codec/byte-pool.js';
import { toPlain } from '../../src/protocol/values/plain.js';
import { LineBuffer, readEntry, readValue } from '../../src/storage/entry-line.js';

const own = (length: number) => new Uint8Array(length);
const read = (line: Buffer, allocate = own) => readEntry(line, 0, line.length, allocate);

const fields = fc.oneof(
  fc.uint8Array(),
  fc.string({ unit: 'binary-ascii' }),
  fc.double().filter((n) => !Object.is(n, -0)),
  fc.constantFrom<unknown>(null, undefined, true, 5n, [1], 'a\0\0b', '\ud800', 'é'.repeat(600), new Uint8Array(600)),
);
const recordOf = (field: fc.Arbitrary<unknown>): fc.Arbitrary<unknown> =>
  fc.dictionary(fc.constantFrom('a', 'b"', '', '7', 'é', '#bytes', '__proto__'), field, { maxKeys: 3 });

const entries = fc.tuple(
  fc.nat(120),
  fc.oneof(fc.string(), fc.string({ unit: 'binary' }), fc.nat()),
  fc.oneof(
    fc.uint8Array(),
    fc.uint8Array({ minLength: 508, maxLength: 516 }),
    fc.string(),
    fc.integer(),
    recordOf(fc.oneof(fields, recordOf(fields))),
  ),
);

it('writes what JSON writes, and reads it back', () => {
  fc.assert(
    fc.property(fc.array(entries, { maxLength: 30, size: 'max' }), (some) => {
      const lines = new LineBuffer();
      for (const [map, key, value] of some) lines.addEntry(map, key, value);
      const texts = some.map(([map, key, value]) => `${JSON.stringify([map, key, toPlain(value)])}\n`);
      expect(lines.take().toString()).toBe(texts.join(''));
      expect(texts.map((text) => read(Buffer.from(text)))).toEqual(some);
    }),
  );
});

it('reads a line with any one byte changed as JSON does', () => {
  const outcome = (parse: () => unknown) => {
    try {
      return JSON.stringify(parse());
    } catch {
      return 'refused';
    }
  };
  const byJson = (line: Buffer) => {
    const [map, key, plain] = JSON.parse(line.toString());
    return [map, key, readValue(plain)];
  };
  const differing: string[] = [];
  const values = ['', 'AQ==', 'AQI=', 'AQID', 'AQIDBA=='].map((text) => `{"#bytes":"${text}"}`);
  for (const value of [...values, `{"a":${values[1]}}`, '{"a":{"#bytes":"","b":1}}']) {
    const original = Buffer.from(`[12,"key",${value}]\n`);
    for (let at = 0; at < original.length - 1; at++) {
      for (const byte of Buffer.from('"\\=-_/+,[]01AB \t\x7f\xe9', 'latin1')) {
        const line = Buffer.from(original).fill(byte, at, at + 1);
        if (outcome(() => read(line)) !== outcome(() => byJson(line))) differing.push(line.toString());
      }
    }
  }
  expect(differing).toEqual([]);
});

it('takes the memory of a short byte string from the caller', () => {
  const pool = new BytePool();
  const [first, second] = ['AQ==', 'AgM='].map(
    (value) => read(Buffer.from(`[0,"k",{"#bytes":"${value}"}]\n`), (length) => pool.take(length))[2] as Uint8Array,
  );
  expect([[...first], [...second]]).toEqual([[1], [2, 3]]);
  expect(first.buffer).toBe(second.buffer);
});
