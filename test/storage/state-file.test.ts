/** States in files: what is read is what was written, or nothing. */

import { mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { systemDisk } from '../../src/host/disk.js';
import {
  damagedSnapshot,
  readOutline,
  readSnapshot,
  SnapshotWriter,
  writeSnapshot,
} from '../../src/node/storage/state-file.js';
import { BytesMap } from '../../src/protocol/maps/bytes-map.js';
import { currentDigest } from '../../src/protocol/maps/content-digest.js';
import { OrderedMap } from '../../src/protocol/maps/ordered-map.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { equalValues } from '../../src/refinement/values/index.js';
import { E } from '../../src/spec/prelude.js';
import { sized } from '../campaign-size.js';
import { jsonFile, jsonFileOf, jsonLines } from './json-state-file.js';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const stateOf = (entries: number) => ({
  promise: { seqno: 7, proposer: 2 },
  votes: PersistentMap.of(
    Array.from({ length: entries }, (_, i) => [i, { batch: new Uint8Array([i % 256, 1]), text: `ü\n${i}` }] as const),
  ),
  table: OrderedMap.of([
    ['a', new Uint8Array(3)],
    ['b', new Uint8Array()],
  ]),
  nested: { maps: PersistentMap.of([['x', PersistentMap.of([[1, null]])]]), none: PersistentMap.empty() },
  list: [1, -1.5, 'two', undefined, null],
});

const encodings = ['JSON', 'MessagePack'] as const;

const write = (path: string, head: unknown, state: unknown, encoding: (typeof encodings)[number]): void => {
  if (encoding === 'JSON') writeFileSync(path, jsonFile(jsonLines(head, state)));
  else writeSnapshot(systemDisk, path, head, state);
};

it('refuses a backup in MessagePack whose state differs from the saved one', () => {
  const path = join(folder, 'state');
  for (const [entries, isRead] of [
    [3, true],
    [2, false],
  ] as const) {
    const writer = new SnapshotWriter(systemDisk, path, {}, stateOf(entries), undefined, currentDigest(stateOf(3)));
    while (writer.write());
    writer.finishNow();
    expect(E.isRight(readSnapshot(systemDisk, path))).toBe(isRead);
    expect(readSnapshot(systemDisk, path, undefined, undefined, [['votes']]).right.state.votes.size).toBe(0);
  }
});

it('refuses a backup whose encoder has left out an entry, although its bytes are intact', () => {
  const path = join(folder, 'state');
  const lines = jsonLines({}, stateOf(3), currentDigest(stateOf(3)));
  const rewrite = (isKept: (line: string) => boolean): void => writeFileSync(path, jsonFile(lines.filter(isKept)));
  rewrite(() => true);
  expect(E.isRight(readSnapshot(systemDisk, path))).toBe(true);
  expect(E.isRight(readSnapshot(systemDisk, path, undefined, undefined, [['votes']]))).toBe(true);
  rewrite((line) => !line.startsWith('[0,1,'));
  expect(readSnapshot(systemDisk, path)).toEqual(
    E.left(expect.stringContaining('differs from the state that was saved')),
  );
});

it.each(encodings)('stores the header as JSON, which the tables of a monitor need (%j)', (encoding) => {
  const path = join(folder, 'state');
  const list = Array.from({ length: 3000 }, (_, i) => i);
  write(path, { table: new Date(0), absent: undefined, list }, null, encoding);
  expect(readSnapshot(systemDisk, path).right.head).toStrictEqual({ table: '1970-01-01T00:00:00.000Z', list });
});

it.each(encodings)('round-trips states, including large states (%j)', (encoding) => {
  const path = join(folder, 'state');
  for (const entries of [0, 1, 20_000]) {
    write(path, { nowMs: 5 }, stateOf(entries), encoding);
    const read = readSnapshot(systemDisk, path);
    if (E.isLeft(read)) throw new Error(read.left);
    expect(read.right.head).toEqual({ nowMs: 5 });
    expect(equalValues(read.right.state, stateOf(entries))).toBe(true);
  }
  expect(readdirSync(folder)).toEqual(['state']);
});

it.each(encodings)(
  'writes the same file for a BytesMap as for any map, and reads one where the model has it (%j)',
  (encoding) => {
    const lengths = Array.from({ length: 600 }, (_, length) => length);
    const plain = PersistentMap.of(
      lengths.map((length) => [
        `${length}${['', '€', '"', 'ÿ\n'][length % 4]}`,
        Uint8Array.from({ length }, (_, i) => 7 * i),
      ]),
    );
    const values = [...plain].reduce((map, [key, value]) => map.put(key, value), new BytesMap());
    const older = PersistentMap.of<string, unknown>([...plain, ['text', 'no bytes']]);
    const [path, plainPath] = [join(folder, 'state'), join(folder, 'plain')];
    const state = { app: { values }, other: values, empty: new BytesMap(), older };
    write(path, null, state, encoding);
    write(plainPath, null, { ...state, app: { values: plain }, other: plain }, encoding);
    expect(readFileSync(path).equals(readFileSync(plainPath))).toBe(true);
    const model = { app: { values: new BytesMap() }, empty: new BytesMap(), older: new BytesMap() };
    const read = readSnapshot(systemDisk, path, undefined, model);
    if (E.isLeft(read)) throw new Error(read.left);
    const found = read.right.state as typeof state;
    expect(equalValues(found, state)).toBe(true);
    expect(found.app.values.adoptIfEqual(values)).toBe(true);
    expect([found.empty, found.other, found.older].map((map) => map instanceof BytesMap)).toEqual([true, false, false]);
  },
);

it.each(encodings)('refuses a file that is truncated or altered at any position (%j)', (encoding) => {
  const path = join(folder, 'state');
  write(path, null, stateOf(20), encoding);
  const whole = readFileSync(path);
  for (let length = 0; length < whole.length; length += 37) {
    writeFileSync(path, whole);
    truncateSync(path, length);
    expect(E.isLeft(readSnapshot(systemDisk, path))).toBe(true);
    const changed = Buffer.from(whole);
    changed[length] = (changed[length] as number) ^ 1;
    writeFileSync(path, changed);
    expect(E.isLeft(readSnapshot(systemDisk, path))).toBe(true);
  }
  for (const other of [whole.subarray(0, -1), Buffer.concat([whole, Buffer.from('x')])]) {
    writeFileSync(path, other);
    expect(E.isLeft(readSnapshot(systemDisk, path))).toBe(true);
  }
});

it("keeps a file's old contents until the new state is complete", () => {
  const path = join(folder, 'state');
  writeSnapshot(systemDisk, path, null, { is: 'old' });
  const writer = new SnapshotWriter(systemDisk, path, null, stateOf(20_000));
  expect(writer.write()).toBe(true);
  expect(readSnapshot(systemDisk, path)).toMatchObject({ right: { head: null, state: { is: 'old' } } });
  writer.abandon();
  expect(readdirSync(folder)).toEqual(['state']);
});

it.each(encodings)(
  'reads values that are longer than its buffer, and gives each byte string a buffer of its own by default (%j)',
  (encoding) => {
    const path = join(folder, 'state');
    const sizes = [3, 3_000_000, 5, 700_000, 100];
    const state = PersistentMap.of(sizes.map((size) => [`key ${size}`, new Uint8Array(size).fill(size)] as const));
    write(path, null, state, encoding);
    const read = readSnapshot(systemDisk, path);
    if (E.isLeft(read)) throw new Error(read.left);
    expect(equalValues(read.right.state, state)).toBe(true);
    for (const bytes of (read.right.state as typeof state).values()) expect(bytes.buffer.byteLength).toBe(bytes.length);
  },
);

it('reads large nested values from the long lines of a JSON file', () => {
  const path = join(folder, 'state');
  const text = (i: number): string => `ü"],\n${'x'.repeat(500 + (i % 7))}\\`;
  const pairs = Array.from({ length: 3000 }, (_, i) => [`k${i}`, { text: text(i), more: [i, null, NaN] }] as const);
  const tenant = { jobs: OrderedMap.of(pairs), odd: { '#tag': PersistentMap.of(pairs) }, blob: new Uint8Array(1e6) };
  const state = { list: pairs, tenants: OrderedMap.of<unknown>(Object.entries({ a: tenant, b: 1 })) };
  write(path, 5, state, 'JSON');
  const read = readSnapshot(systemDisk, path);
  expect(E.isRight(read) && equalValues(read.right.state, state)).toBe(true);
  truncateSync(path, readFileSync(path).length - 2e6);
  expect(readSnapshot(systemDisk, path)).toEqual(E.left('it is damaged or truncated'));
});

it.each(encodings)(
  'reads a byte string whose text would exceed the limit of a string (%j)',
  { timeout: 300_000 },
  (encoding) => {
    const path = join(folder, 'state');
    const [block, count] = [Buffer.alloc(3e5, 7), sized(7, 1370)];
    const stateWith = (bytes: Uint8Array) => [bytes, ['#bytes', 'A'.repeat(2e5)]];
    const state = stateWith(new Uint8Array(count * block.length).fill(7));
    if (encoding === 'JSON') {
      const [before, after] = jsonLines(null, stateWith(Uint8Array.of(7, 7, 7)))[0].split('BwcH');
      writeFileSync(path, jsonFileOf([before, ...Array(count).fill(block.toString('base64')), after, '\n']));
    } else write(path, null, state, encoding);
    const read = readSnapshot(systemDisk, path);
    expect(E.isRight(read) && equalValues(read.right.state, state)).toBe(true);
  },
);

it.each([
  ['all of it', 0],
  ['all but its last line', 65],
])('a large file is refused through a small buffer if zeros replace %s', (_, keptBytes) => {
  const path = join(folder, 'state');
  const size = writeSnapshot(systemDisk, path, {}, { text: 'a'.repeat(8 * 2 ** 20) });
  writeFileSync(path, readFileSync(path).fill(0, 0, size - keptBytes));
  let bufferBytes = 0;
  const read: typeof systemDisk.read = (file, bytes, ...rest) => {
    bufferBytes = Math.max(bufferBytes, bytes.length);
    return systemDisk.read(file, bytes, ...rest);
  };
  for (const reader of [readOutline, readSnapshot])
    expect(reader({ ...systemDisk, read }, path)).toEqual(E.left(damagedSnapshot));
  expect(bufferBytes).toBeLessThanOrEqual(2 ** 20);
});
