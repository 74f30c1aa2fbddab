/** The MessagePack encoding of state files, on generated states and generated damage. */
import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import * as fc from 'fast-check';
import { pack } from 'msgpackr';
import { expect, it } from 'vitest';
import { codePoints } from '../../src/checks/simulator/arbitrary.js';
import { type Disk, systemDisk } from '../../src/host/disk.js';
import {
  damagedSnapshot,
  encodeSnapshot,
  readBackProblem,
  readOutline,
  readSnapshot,
} from '../../src/node/storage/state-file.js';
import { Random } from '../../src/platform/random.js';
import { OrderedMap } from '../../src/protocol/maps/ordered-map.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { equalValues } from '../../src/refinement/values/index.js';
import { E } from '../../src/spec/prelude.js';
import { sized } from '../campaign-size.js';
import { jsonFile, jsonLines } from './json-state-file.js';

const fileOf = (state: unknown): Buffer => encodeSnapshot({ nowMs: 1 }, state, Infinity) as Buffer;

/** A disk with one file. */
const diskWith = (file: Buffer, onRead?: (buffer: Uint8Array) => void, transferredMax = Infinity): Disk => ({
  ...systemDisk,
  open: () => 0,
  close: () => undefined,
  size: () => file.length,
  read: (_, bytes, from, length, position) => {
    onRead?.(bytes);
    return file.subarray(position, position + Math.min(length, transferredMax)).copy(bytes, from);
  },
});

const read = (file: Buffer) => readSnapshot(diskWith(file), 'state');

const readsBack = (state: unknown): boolean => {
  const found = read(fileOf(state));
  return E.isRight(found) && equalValues(found.right.state, state);
};

const withDigest = (...parts: readonly Uint8Array[]): Buffer => {
  const bytes = Buffer.concat(parts);
  return Buffer.concat([bytes, Buffer.from(`${createHash('sha256').update(bytes).digest('hex')}\n`)]);
};

/** A file with the right digest is not damaged, so a node must not set it aside. */
const readerFailed = E.left(expect.stringContaining('failed to read it'));

const traps = ['__proto__', 'constructor', 'toJSON', '#bytes', '', '\ud800', 'a\udc00', `\ufeff${'x'.repeat(80)}`];
const text = fc.oneof(fc.constantFrom(...traps), fc.string({ unit: codePoints, maxLength: 90 }));
const { value } = fc.letrec((tie) => {
  const defined = tie('value').filter((item) => item !== undefined);
  const pairs = <K, V>(key: fc.Arbitrary<K>, item: fc.Arbitrary<V>) => fc.array(fc.tuple(key, item), { maxLength: 4 });
  return {
    value: fc.oneof(
      { maxDepth: 4 },
      fc.oneof(text, fc.double(), fc.maxSafeInteger(), fc.bigInt(), fc.uint8Array()),
      fc.constantFrom(null, undefined, true, false),
      fc.array(tie('value'), { maxLength: 4 }),
      pairs(text, tie('value')).map(Object.fromEntries),
      pairs(fc.oneof(text, fc.maxSafeNat()), defined).map((entries) => PersistentMap.of(entries)),
      pairs(text, defined).map((entries) => OrderedMap.of(entries)),
    ),
  };
});

it('reads back any state, and writes the same file for it again', async () => {
  const roundTrips = (state: unknown): void => {
    const file = fileOf(state);
    const found = read(file);
    expect(E.isRight(found) && equalValues(found.right.state, state)).toBe(true);
    expect(fileOf(found.right.state).equals(file)).toBe(true);
  };
  await fc.assert(fc.property(value, roundTrips), { seed: 1, numRuns: sized(500, 20_000) });
});

it('reads back keys and values of each kind of text, at the sizes around each power of two', () => {
  const lengths = Array.from({ length: 9 }, (_, i) => 2 ** (i + 9)).flatMap((size) => [size - 1, size, size + 1]);
  for (const start of ['a', 'é', '€', '\ufeff', '\ud800', '😀'])
    for (const length of lengths) {
      const long = start.padEnd(length, 'x');
      const entries = [[long, long] as const, ['short', Uint8Array.of(1)] as const];
      const state = { map: PersistentMap.of(entries), ordered: OrderedMap.of(entries), fields: { [long]: [long] } };
      expect(readsBack(state), `${JSON.stringify(start)} of ${length}`).toBe(true);
    }
});

it('finds a snapshot that cannot be read back, whatever its size', () => {
  const pieces = piecesIn(fileOf(store));
  for (const bytes of [1, 2 ** 30]) {
    expect(readBackProblem(diskWith(withDigest(...pieces)), 'state', bytes)).toBeUndefined();
    expect(readBackProblem(diskWith(withDigest(...pieces.slice(0, -1))), 'state', bytes)).toContain('failed to read');
  }
});

it('writes one file for equal states', () => {
  const otherNaN = new Float64Array(Uint32Array.of(1, 0xfff8_0000).buffer)[0];
  const entries = Array.from({ length: 100 }, (_, i) => [`key ${i}`, i] as const);
  expect(fileOf([-0, otherNaN, PersistentMap.of(entries.toReversed())])).toEqual(
    fileOf([0, Number.NaN, PersistentMap.of(entries)]),
  );
});

it.each<[string, () => unknown]>([
  ['a long string that is cut within a surrogate pair', () => `a${'😀'.repeat(100_000)}`],
  ['a long string of three-byte characters', () => ['€'.repeat(65_000), '€'.repeat(400_000)]],
  ['a long name of a field', () => [{ ['n'.repeat(200_000)]: 1 }]],
  ['an object with many fields', () => [Object.fromEntries(Array.from({ length: 20_000 }, (_, i) => [`f${i}`, i]))]],
  ['many kinds of objects', () => Array.from({ length: 1000 }, (_, i) => ({ [`f${(i * i) % 101}`]: { i } }))],
  ['a list that is nested 1,000 deep', () => Array.from({ length: 1000 }).reduce((inner) => [inner], 0)],
  [
    'runs between other entries',
    () => OrderedMap.of(['a', 'b€', 'c', 'd'.repeat(2000), 'e'].map((key) => [key, Uint8Array.of(200)])),
  ],
  ['a last value that fills its block', () => PersistentMap.of([['key', new Uint8Array(65_536)]])],
])('reads back %s', (_, state) => expect(readsBack(state())).toBe(true));

const store = {
  values: PersistentMap.of(Array.from({ length: 3000 }, (_, i) => [`key ${i}`, new Uint8Array(100).fill(i)] as const)),
  log: OrderedMap.of([['entry', { long: new Uint8Array(70_000), list: [1, 2n, 'three'] }]]),
};

it.each([true, false])('reads a file of which each call returns a few bytes (compact: %s)', (isCompact) => {
  const state = { values: PersistentMap.of([['key', Uint8Array.of(1)]]) };
  const disk = diskWith(isCompact ? fileOf(state) : jsonFile(jsonLines(null, state)), undefined, 7);
  expect(equalValues(readSnapshot(disk, 'state').right.state, state)).toBe(true);
});

/** The first line, and each block with its header. */
const piecesIn = (file: Buffer): readonly Buffer[] => {
  const pieces = [file.subarray(0, file.indexOf('\n') + 1)];
  for (let at = file.indexOf('\n') + 1; at < file.length - 65; at += (pieces.at(-1) as Buffer).length)
    pieces.push(file.subarray(at, at + 8 + file.readUInt32BE(at)));
  return pieces;
};

it('refuses a file with any damage, through a bounded buffer', () => {
  const whole = fileOf(store);
  const pieces = piecesIn(whole);
  const random = new Random(1);
  const anywhere = (): number => random.int(0, whole.length - 1);
  const nearBlockStart = (): number => random.pick(pieces).byteOffset - whole.byteOffset + random.int(0, 12);
  const damages: readonly ((at: number) => Buffer)[] = [
    (at) => whole.subarray(0, at),
    (at) => Buffer.from(whole).fill((whole[at] as number) ^ (1 << random.int(0, 7)), at, at + 1),
    (at) => Buffer.from(whole).fill(random.pick([0, 0xdd, 0xff]), at, Math.min(whole.length, at + 4096)),
    (at) => Buffer.concat([whole.subarray(0, at), whole.subarray(at + random.int(1, 100_000))]),
    (at) => Buffer.concat([whole.subarray(0, at + 1), whole.subarray(at)]),
    (at) => Buffer.concat([whole.subarray(0, Math.min(at, whole.length - 66)), whole.subarray(-65)]),
  ];
  let bufferBytes = 0;
  for (let run = 0; run < sized(300, 20_000); run++) {
    const file = random.pick(damages)(random.pick([anywhere, nearBlockStart])());
    if (file.equals(whole)) continue;
    const disk = diskWith(file, ({ length }) => {
      bufferBytes = Math.max(bufferBytes, length);
    });
    for (const reader of [readOutline, readSnapshot]) expect(reader(disk, 'state')).toEqual(E.left(damagedSnapshot));
  }
  expect(bufferBytes).toBeLessThanOrEqual(2 ** 20);
});

it('never reads a smaller store from a file that lacks blocks, even if its digest fits', () => {
  const pieces = piecesIn(fileOf(store));
  expect(E.isRight(read(withDigest(...pieces)))).toBe(true);
  for (let i = 1; i < pieces.length; i++)
    for (const kept of [pieces.slice(0, i), pieces.toSpliced(i, 1), pieces.toSpliced(i, 0, pieces[i] as Buffer)])
      expect(read(withDigest(...kept))).toEqual(readerFailed);
});

it.each<[string, unknown]>([
  ['a byte string that is longer than the file', [[6, 2 ** 32 - 1]]],
  ['a list that is longer than the file', [[0, 2 ** 32 - 1]]],
  ['a negative count', [[0, -1]]],
  ['an unknown kind', [[99, 0]]],
  ['the fields of no earlier object', [[2, 0]]],
  ['a MessagePack map', [{ shape: { plain: 1 } }]],
  ['no list of tokens', 7],
])('refuses an intact block with %s', (_, tokens) => {
  const body = pack(tokens);
  const header = Buffer.alloc(8);
  header.writeUInt32BE(body.length);
  header.writeUInt32BE(crc32(body), 4);
  expect(read(withDigest(piecesIn(fileOf(1))[0] as Buffer, header, body))).toEqual(readerFailed);
});

it('tells the encoding of a later release from damage', () => {
  const later = Buffer.from(fileOf(store).toString('latin1').replace('"encoding":2', '"encoding":3'), 'latin1');
  expect(read(later)).toEqual(E.left(damagedSnapshot));
  expect(read(withDigest(later.subarray(0, -65)))).toEqual(E.left(expect.stringContaining('it has encoding 3')));
});
