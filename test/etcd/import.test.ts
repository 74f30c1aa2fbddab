/** The reader of etcd's snapshots, on generated, damaged and oversized files. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { compactRequest, grantRequest, type KeyValue, keyValue, txnRequest } from '../../src/etcd/api/messages.js';
import { BoltFile } from '../../src/etcd/import/bolt.js';
import { ImportRefusal } from '../../src/etcd/import/refusal.js';
import { reportOf } from '../../src/etcd/import/report.js';
import { checkSchema } from '../../src/etcd/import/schema.js';
import { importStore } from '../../src/etcd/import/store.js';
import { etcd } from '../../src/etcd/store/application.js';
import { withPackedCharges } from '../../src/etcd/store/charges.js';
import type { EtcdState } from '../../src/etcd/store/state.js';
import { sized } from '../campaign-size.js';
import { LocalStore } from './local-store.js';
import { databaseOf, type Pair, pageBytes, revisionKey, withHash } from './snapshot-writer.js';

const runs = (count: number) => ({ seed: 1, numRuns: sized(count, 50 * count) });

/** Fails if the import reads the file more than a few times over. */
const imported = (bytes: Buffer, limitBytes = Infinity, keepsHistory = true) => {
  let readBytes = 0;
  const read = (at: number, length: number): Buffer => {
    readBytes += length;
    if (readBytes > 20 * bytes.length + 100) throw new Error('the import reads without bound');
    return bytes.subarray(at, at + length);
  };
  const file = new BoltFile({ size: bytes.length, read });
  checkSchema(file);
  const state = importStore(file, { limitBytes, keepsHistory });
  return { state, report: reportOf(file, state) };
};

const put = (revision: number, fields: Partial<KeyValue> = {}, index = 0): Pair => [
  revisionKey(revision, index),
  keyValue.encode({ key: `k${revision}`, createRevision: revision, modRevision: revision, version: 1, ...fields }),
];
const removal = (revision: number, key: string, index = 0): Pair => [
  revisionKey(revision, index, 't'),
  keyValue.encode({ key }),
];
const lease7: Pair = ['7', Uint8Array.of(8, 7, 16, 60)];

const snapshot = (buckets: Record<string, readonly Pair[]>): Buffer =>
  withHash(databaseOf({ key: [], meta: [], ...buckets }));

const write = fc.record({
  key: fc.constantFrom('a', 'a\0', 'ab', 'b', '\xff'),
  deletes: fc.boolean(),
  bytes: fc.constantFrom(0, 3, 700),
  lease: fc.constantFrom('0', '7'),
});

/** A store that executed random transactions and a compaction, and the file of an etcd that did the same. */
const histories = fc
  .tuple(fc.array(fc.uniqueArray(write, { selector: ({ key }) => key, minLength: 1, maxLength: 3 })), fc.nat())
  .map(([transactions, compaction]) => {
    const store = new LocalStore();
    store.install(withPackedCharges(store.state));
    const live = new Map<string, Pick<KeyValue, 'createRevision' | 'version'>>();
    const records: Pair[] = [];
    store.run('grant', grantRequest.encode({ id: '7', ttl: 60 }));
    for (const writes of transactions) {
      const revision = store.state.revision + 1;
      const success = writes.map(({ key, deletes, bytes, lease }, index) => {
        if (deletes && live.delete(key)) {
          records.push(removal(revision, key, index));
          return { deleteRange: { key } };
        }
        const { createRevision = revision, version = 0 } = live.get(key) ?? {};
        const kv = { key, lease, value: Buffer.alloc(bytes, revision), createRevision, version: version + 1 };
        live.set(key, kv);
        records.push(put(revision, kv, index));
        return { put: kv };
      });
      store.run('txn', txnRequest.encode({ success }));
    }
    const revision = compaction % (store.state.revision + 1);
    if (revision > 0) store.run('compact', compactRequest.encode({ revision }));
    store.wait(1000);
    const meta: Pair[] = revision > 0 ? [['scheduledCompactRev', revisionKey(revision)]] : [];
    return { store, file: snapshot({ key: records, meta, lease: [lease7] }) };
  });

const contents = (state: EtcdState): string =>
  Buffer.from(etcd.piece({ ...state, sequence: 0, purgeAtMs: 0 }, null, Infinity)?.bytes as Uint8Array).toString('hex');

test('an import equals the store that executed the same writes, with or without its history', async () => {
  const property = fc.property(histories, ({ store, file }) => {
    expect(contents(imported(file).state)).toBe(contents(store.state));
    store.compact();
    store.wait(1000);
    expect(contents(imported(file, Infinity, false).state)).toBe(contents(store.state));
  });
  await fc.assert(property, runs(100));
});

test('a flipped bit, a truncation and appended bytes are refused', async () => {
  const property = fc.property(histories, fc.nat(), ({ file }, place) => {
    const at = place % file.length;
    const flipped = Buffer.from(file.with(at, (file[at] as number) ^ (1 << (place % 8))));
    for (const bytes of [flipped, file.subarray(0, at), Buffer.concat([file], file.length + at + 1)])
      expect(() => imported(bytes)).toThrow(ImportRefusal);
  });
  await fc.assert(property, runs(100));
});

test('damage under a valid hash ends in a store or a refusal, after bounded reads', async () => {
  const refusals = new Set<string>();
  const edits = fc.array(fc.tuple(fc.nat(), fc.nat(140), fc.nat(255)), { minLength: 1, maxLength: 4 });
  const property = fc.property(histories, edits, ({ file }, changes) => {
    const data = Buffer.from(file.subarray(0, -32));
    for (const [page, offset, byte] of changes) data[(page * pageBytes + offset) % data.length] = byte;
    try {
      imported(withHash(data));
    } catch (error) {
      if (!(error instanceof ImportRefusal)) throw error;
      refusals.add(error.message.replace(/\d+|".*"/g, ''));
    }
  });
  await fc.assert(property, runs(600));
  expect(refusals.size).toBeGreaterThan(12);
});

test('a branch that points to itself is refused', () => {
  const data = databaseOf({ key: [2, 3, 4, 5, 6].map((revision) => put(revision)), meta: [] });
  data.writeUInt32LE(4, 4 * pageBytes + 40);
  expect(() => imported(withHash(data))).toThrow('do not form a tree');
});

test.each([
  ['the count of a leaf', 2 * pageBytes + 10, 1],
  ['the count of a branch', 4 * pageBytes + 10, 1],
  ['the size of a first value', 2 * pageBytes + 28, 0],
  ['the size of a last value', 2 * pageBytes + 44, 0],
])('no record is dropped silently if %s is too low', (_, at, byte) => {
  const data = databaseOf({ key: [put(2), put(2, { key: 'second' }, 1), put(3), put(4), put(5)], meta: [] });
  expect(imported(withHash(data)).report.keys).toBe(5);
  data[at] = byte;
  expect(() => imported(withHash(data))).toThrow(ImportRefusal);
});

test('an import stops at the quota, and history that it leaves out does not count', () => {
  const value = Buffer.alloc(10_000);
  const versions = [1, 2, 3, 4].map((version) => put(1 + version, { key: 'k', createRevision: 2, version, value }));
  expect(() => imported(snapshot({ key: [...versions, removal(9, 'never read')] }), 25_000)).toThrow('quota of 25000');
  expect(imported(snapshot({ key: versions }), 25_000, false).report.keys).toBe(1);
  expect(() => imported(snapshot({ key: versions }), 5000, false)).toThrow('quota');
  expect(() => imported(snapshot({ lease: [lease7] }), 10)).toThrow('quota');
});

test.each<[string, () => Buffer]>([
  ['has no checksum', () => databaseOf({ key: [], meta: [] })],
  ["without etcd's buckets", () => withHash(databaseOf({ other: [] }))],
  ['storage version "3.8.0"', () => snapshot({ meta: [['storageVersion', '3.8.0']] })],
  ['storage version "3.70.0"', () => snapshot({ meta: [['storageVersion', '3.70.0']] })],
  ['storage version "4.0.0"', () => snapshot({ meta: [['storageVersion', '4.0.0']] })],
  ['above the limit of 2^52', () => snapshot({ key: [put(2 ** 53)] })],
  ['bytes at the key "k2"', () => snapshot({ key: [put(2, { value: Buffer.alloc(1_600_000) })] })],
  ['lacks the change of the key "k2"', () => snapshot({ key: [put(2, { version: 2 })] })],
  ['lacks the change of the key "gone"', () => snapshot({ key: [removal(2, 'gone')] })],
  ['out of order', () => snapshot({ key: [put(3), put(2)] })],
  ['the lease 7 is invalid', () => snapshot({ lease: [lease7, ['8', lease7[1]]] })],
])('a file is refused with "%s"', (message, file) => {
  expect(() => imported(file())).toThrow(message);
});

test("the revision survives etcd's own bump, and a compaction of the last delete", () => {
  expect(imported(snapshot({ key: [put(2), [revisionKey(900), '']] })).report).toMatchObject({
    keys: 1,
    revision: 900,
  });
  expect(imported(snapshot({ meta: [['finishedCompactRev', revisionKey(9)]] })).report.revision).toBe(9);
});

test.each(['3.6.0', '3.7.0'])("schema %s is read, and a lease's checkpoint keeps its remaining time", (version) => {
  const file = snapshot({ meta: [['storageVersion', version]], lease: [['7', Uint8Array.of(8, 7, 16, 60, 24, 5)]] });
  expect(imported(file).state.leases.get('7')).toEqual({ ttl: 60, endsAtMs: 5000 });
});

test('an import warns of authentication, a CORRUPT alarm and keys without their lease', () => {
  const file = snapshot({ key: [put(2, { lease: '9' })], auth: [['authEnabled', '\x01']], alarm: [['\x10\x02', '']] });
  expect(imported(file).report.warnings.join()).toMatch(/authentication.*CORRUPT.*leases of 1 of its keys/);
  expect(imported(snapshot({ auth: [['authEnabled', '\0']], alarm: [['\x10\x01', '']] })).report.warnings).toEqual([]);
});
