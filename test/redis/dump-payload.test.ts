/** The reader of DUMP payloads, on valid, damaged and oversized input. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { crc64 } from '../../src/redis/dump/crc64.js';
import { decodePayload, decompressedBytes, encodePayload } from '../../src/redis/dump/payload.js';
import { sized } from '../campaign-size.js';

const runs = { seed: 1, numRuns: sized(300, 20_000) };

const withFooter = (body: Iterable<number>): Buffer => {
  const payload = Buffer.from([...body, 10, 0, ...Buffer.alloc(8)]);
  payload.writeBigUInt64LE(crc64(payload.subarray(0, -8)), payload.length - 8);
  return payload;
};

const read = (payload: Uint8Array): string => {
  const value = decodePayload(payload);
  return 'tag' in value ? `-${value.tag === 'error' && value.message}` : `$${Buffer.from(value).toString('latin1')}`;
};

const length32 = (n: number): number[] => [0x80, ...Buffer.from(n.toString(16).padStart(8, '0'), 'hex')];
const compressed = (data: readonly number[], length: number): number[] => [
  0,
  0xc3,
  ...length32(data.length),
  ...length32(length),
  ...data,
];

/** A stream of literals and back references, with the text that it stands for. */
const lzfStreams = fc
  .array(
    fc.tuple(fc.string({ minLength: 1, maxLength: 32, size: 'max' }), fc.nat(8191), fc.integer({ min: 1, max: 262 })),
    { minLength: 1 },
  )
  .map((parts) => {
    const data: number[] = [];
    let text = '';
    for (const [literal, far, count] of parts) {
      text += literal;
      const back = far % text.length;
      data.push(literal.length - 1, ...Buffer.from(literal));
      data.push((Math.min(count, 7) << 5) | (back >> 8), ...(count >= 7 ? [count - 7] : []), back & 255);
      text += ''.padEnd(count + 2, text.slice(-back - 1));
    }
    return { data, text };
  });

test.each([
  ['Redis 7.0', '\x00\x05hello\n\x00cr\xdfve4 \n', 'hello'],
  ['Redis 8.8', '\x00\xc2\x90\xee\xfe\xff\x0e\x00Z.\x06\x04@\xd8<q', '-70000'],
  ['Valkey 9.1', '\x00\xc3\x0b0\x03abca\xe0!\x02\x01bcP\x00\xbfd\xa8-Bv\xd1^', 'abc'.repeat(16)],
])('a payload of %s is read', (_, payload, value) => {
  expect(read(Buffer.from(payload, 'latin1'))).toBe(`$${value}`);
});

test('a value survives DUMP and RESTORE, and every flipped bit or truncation is refused', async () => {
  const lengths = fc.oneof(fc.nat(100), fc.constantFrom(63, 64, 16_383, 16_384));
  const property = fc.property(lengths, fc.uint8Array({ minLength: 1 }), fc.nat(), (length, fill, place) => {
    const value = Buffer.alloc(length, fill);
    const payload = encodePayload(value);
    expect(read(payload)).toBe(`$${value.toString('latin1')}`);
    const at = place % payload.length;
    expect(read(payload.subarray(0, at))).toMatch(/^-ERR/);
    expect(read(payload.with(at, (payload[at] as number) ^ (1 << (place % 8))))).toMatch(/^-ERR .* checksum/);
  });
  await fc.assert(property, runs);
});

test('a compressed value is read only if it has exactly its declared length', async () => {
  const property = fc.property(lzfStreams, fc.nat(), ({ data, text }, cut) => {
    expect(read(withFooter(compressed(data, text.length)))).toBe(`$${text}`);
    const wrong = [
      compressed(data, text.length - 1),
      compressed(data, text.length + 1),
      compressed(data.slice(0, cut % data.length), text.length),
    ];
    for (const body of wrong) expect(read(withFooter(body))).toBe('-ERR Bad data format');
  });
  await fc.assert(property, runs);
});

test('damage under a valid checksum gives an error, or a value within the memory that was charged', async () => {
  const mutated = fc
    .tuple(lzfStreams, fc.nat(), fc.nat(255))
    .map(([{ data, text }, at, byte]) => compressed(data, text.length).with(at % (data.length + 12), byte));
  const short = fc
    .tuple(fc.constantFrom(1, 0x40, 0x80, 0x81, 0xc0, 0xc1, 0xc2, 0xc3, 0xc4), fc.uint8Array())
    .map(([marker, rest]) => [0, marker, ...rest]);
  const property = fc.property(fc.oneof(mutated, short), (body) => {
    const payload = withFooter(body);
    const value = decodePayload(payload);
    return 'tag' in value ? value.tag === 'error' : value.length <= payload.length + decompressedBytes(payload);
  });
  await fc.assert(property, runs);
});

test.each([
  ['a declared length of 4 GiB', compressed([0, 97], 2 ** 32 - 1), 'VALUE_TOO_LARGE'],
  ['a reference before the start', compressed([0, 97, 32, 1], 4), 'Bad data format'],
  ['a length of 2^64', [0, 0x81, ...Buffer.alloc(8, 255)], 'Bad data format'],
  ['bytes after the value', [0, 1, 97, 98], 'Bad data format'],
  ['no type', [], 'Bad data format'],
  ['an unknown type', [99], 'the RDB type 99'],
])('a payload with %s is refused', (_, body, error) => {
  expect(read(withFooter(body))).toContain(error);
});
