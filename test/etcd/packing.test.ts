/** The packed store against one that keeps its records. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { deleteRequest, grantRequest, putRequest, rangeRequest } from '../../src/etcd/api/messages.js';
import { chunksOf, heldBytesOf } from '../../src/etcd/api/slices.js';
import { EtcdMonitor } from '../../src/etcd/checks/monitor.js';
import { tracedEtcd } from '../../src/etcd/checks/traced.js';
import { unpackedState } from '../../src/etcd/checks/unpacked-store.js';
import { etcd } from '../../src/etcd/store/application.js';
import { versionBytes } from '../../src/etcd/store/charges.js';
import { commandOf } from '../../src/etcd/store/commands.js';
import { pastPacking } from '../../src/etcd/store/packing.js';
import { readRange } from '../../src/etcd/store/range.js';
import type { EtcdState } from '../../src/etcd/store/state.js';
import { Budget, completed } from '../../src/etcd/store/work.js';
import { systemDisk } from '../../src/host/disk.js';
import { readSnapshot, writeSnapshot } from '../../src/node/storage/state-file.js';
import { Random } from '../../src/platform/random.js';
import { equalValues } from '../../src/refinement/values/index.js';
import { scratch } from './processes.js';

const random = new Random(1);
const write = (): Uint8Array => {
  const key = `${random.pick(['a', 'b\0\0\x01', 'c"\\', '\xe9'])}${random.int(0, 200)}${random.pick(['', '\0'])}`;
  if (random.int(0, 9) === 0) return commandOf('deleteRange', deleteRequest.encode({ key }));
  const value = Buffer.alloc(random.pick([0, 1, 100, 127, 128, 256, 257]), random.int(0, 255));
  return commandOf('put', putRequest.encode({ key, value, lease: random.pick(['0', '-9']) }));
};
const grant = commandOf('grant', grantRequest.encode({ id: '-9', ttl: 99 }));
const commands = [grant, ...Array.from({ length: 2000 }, write)];
const after = (first: EtcdState, some = commands): EtcdState =>
  some.reduce((state, command) => etcd.apply(state, command, 0).state, first);
const packed = after(etcd.initial);
const unpacked = after(unpackedState);

const read = (state: EtcdState, fields: object) => {
  const request = rangeRequest.decode(rangeRequest.encode({ key: '\0', rangeEnd: '\0', ...fields }));
  return completed(readRange(state, request, new Budget()));
};
const responseTo = (state: EtcdState, fields: object): string =>
  Buffer.concat(chunksOf(read(state, fields))).toString('latin1');

it.each([
  {},
  { limit: 100 },
  { keysOnly: true },
  { sortOrder: 2 },
  { minModRevision: 50 },
  { revision: 1500 },
  ...[1, 2, 3, 4].map((sortTarget) => ({ sortTarget, sortOrder: 1 + (sortTarget % 2) })),
])('answers the range %j alike, and holds no copy of the store', (fields) => {
  expect(responseTo(packed, fields)).toBe(responseTo(unpacked, fields));
  expect(heldBytesOf(read(packed, fields))).toBeLessThan(50 * packed.live.size);
});

it('reads a revision as it was when it was current', () => {
  const earlier = after(etcd.initial, commands.slice(0, 1000));
  expect(responseTo(packed, { revision: earlier.revision })).toBe(responseTo(earlier, {}));
});

it('writes the same checkpoint and transfer, and reads both back', () => {
  const path = join(scratch(), 'state');
  const [first, second] = [packed, unpacked].map((state) => {
    writeSnapshot(systemDisk, path, {}, state);
    return { file: readFileSync(path, 'latin1'), piece: etcd.piece(state, null, 2 ** 30).bytes };
  });
  expect(equalValues(first, second)).toBe(true);
  expect(equalValues(readSnapshot(systemDisk, path, undefined, etcd.initial).right.state, packed)).toBe(true);
  expect(equalValues(etcd.join(etcd.initial, first.piece).right, packed)).toBe(true);
});

it('fails a simulated run in which packing damages a version that no client reads', () => {
  const verdict = (): string => {
    // With `prevKv`, the replaced version is unpacked, and packed again for the history.
    const put = commandOf('put', putRequest.encode({ key: 'a', prevKv: true }));
    const monitor = new EtcdMonitor();
    monitor.committed(tracedEtcd.apply(tracedEtcd.apply(etcd.initial, put, 0).state, put, 0).state, 0);
    return JSON.stringify(monitor.judge(0));
  };
  expect(verdict()).not.toContain('MISMATCH');
  const { pack } = pastPacking;
  const spy = vi.spyOn(pastPacking, 'pack').mockImplementation((at, kv) => pack(at, { ...kv, version: 7 }));
  onTestFinished(() => spy.mockRestore());
  expect(verdict()).toContain('the packed store equals an unpacked one');
});

it('counts an upgraded store as one that always had the packed charges, and never higher than before', () => {
  const upgraded = etcd.upgraded(packed, 6);
  expect(upgraded.usedBytes).toBe(after(etcd.upgraded(etcd.initial, 6)).usedBytes);
  expect(equalValues(etcd.join(etcd.initial, etcd.piece(upgraded, null, 2 ** 30).bytes).right, upgraded)).toBe(true);
  for (const kv of packed.live.values())
    expect(versionBytes(upgraded, kv)).toBeLessThanOrEqual(versionBytes(packed, kv));
});
