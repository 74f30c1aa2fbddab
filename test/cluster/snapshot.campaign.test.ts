/** Snapshots of nodes that replace their states, and hand over their keys, again and again while they are read. */
import { readdirSync, rmSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { readSnapshotFile, type SnapshotFile } from '../../src/operations/backup/snapshots.js';
import { decodeCount } from '../../src/replication/shared/applications/counter.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { type HostState, KvStoreClient } from '../../systems/ironkv/index.js';
import { ironkvProtocol } from '../../systems/ironkv/protocol/protocol.js';
import { ironkvSnapshots } from '../../systems/ironkv/refinement/snapshots.js';
import { kvConfiguration } from '../../systems/ironkv/shared/configuration.js';
import { type Replica, RsmClient } from '../../systems/ironrsm/index.js';
import { Bench } from '../cli/command-line.js';
import { counter, DurableClusters, end, ironkv } from './durable-clusters.js';
import { addressesIn, keyNamed, patient } from './kv-load.js';

let bench: Bench;
let clusters: DurableClusters;
beforeEach(() => {
  bench = new Bench();
  clusters = new DurableClusters(bench);
});
afterEach(() => bench.clean());

it('contain every previously acknowledged write', async () => {
  await clusters.add('old', 1, counter);
  const nodes = await clusters.serve('old', 'a');
  const opened = await RsmClient.open({ cluster: 'old', replicas: addressesIn(clusters.configOf('old')) });
  if (E.isLeft(opened)) throw new Error(opened.left);
  let answered = 0;
  let isLoaded = true;
  // Long requests, so that records soon fill a file.
  const asking = Array.from({ length: 20 }, async () => {
    while (isLoaded) {
      const reply = await opened.right.request(new Uint8Array(60_000), { timeoutMs: 60_000 });
      const count = E.chainW(decodeCount)(reply);
      if (E.isRight(count)) answered = Math.max(answered, count.right);
    }
  });
  const folder = clusters.folderOf('old', 'a');
  const states = new Set<string>();
  for (let turn = 0; states.size < 3; turn++) {
    const before = answered;
    const path = `${bench.folder}/${turn}`;
    expect(await bench.start('snapshot', 'save', '--data-dir', folder, path).ended).toMatchObject({ code: 0 });
    const file = readSnapshotFile(path);
    if (E.isLeft(file)) throw new Error(file.left);
    const { executor } = file.right.state as Replica;
    expect(executor.machine.app).toBeGreaterThanOrEqual(before);
    for (const name of readdirSync(folder)) if (name.startsWith('state.')) states.add(name);
  }
  isLoaded = false;
  await Promise.all(asking);
  await opened.right.close();
  expect(await end(nodes, 'SIGTERM')).toEqual([0]);
});

/** What a new cluster of one host would begin with; a text where the snapshots do not add up. */
const tableOf = (files: readonly string[]): HostState['table'] | string => {
  const me = endPoint('127.0.0.1:1');
  const constants = kvConfiguration([me], [], {});
  if (E.isLeft(constants)) throw new Error(constants.left.join());
  const initial = ironkvProtocol.init(constants.right, me);
  const read = files.map((path) => {
    const file = readSnapshotFile(path);
    if (E.isLeft(file)) throw new Error(file.left);
    return file.right;
  });
  const then = read.map(({ state }, index) => ({ index, state: state as HostState }));
  const made = ironkvSnapshots.restored(initial, then, (read[0] as SnapshotFile).facts, []);
  return E.isLeft(made) ? made.left : made.right.state.table;
};

it('contain every previously acknowledged write, or are refused as inconsistent, while keys move', async () => {
  await clusters.add('old', 2, ironkv);
  const nodes = await clusters.serve('old', 'ab');
  const config = clusters.configOf('old');
  const opened = await KvStoreClient.open({ cluster: 'old', hosts: addressesIn(config) });
  if (E.isLeft(opened)) throw new Error(opened.left);
  const answered = new Map<string, number>();
  let isLoaded = true;
  const asking = Array.from({ length: 10 }, async (_, worker) => {
    for (let n = worker; isLoaded; n = (n + 10) % 100) {
      const count = await opened.right.increment(Buffer.from(keyNamed(n)), 1, { timeoutMs: 60_000 });
      if (E.isRight(count)) answered.set(keyNamed(n), Number(count.right));
    }
  });
  const moving = (async () => {
    for (let turn = 0; isLoaded; turn++) {
      const to = turn % 2 === 0 ? 'b' : 'a';
      await bench.start('client', '--config', config, ...patient, 'shard', 'key-020', 'key-080', to).ended;
      await setTimeout(1000 * (turn % 3));
    }
  })();
  const outcomes = { whole: 0, refused: 0 };
  for (let turn = 0; turn < 40 && (outcomes.whole < 5 || outcomes.refused < 1); turn++) {
    const before = new Map(answered);
    const table = tableOf(await clusters.save('old', 'ab'));
    for (const id of 'ab') rmSync(`${clusters.folderOf('old', id)}.snapshot`);
    if (typeof table === 'string') {
      expect(table).toMatch(/ranges moved between the snapshots/);
      outcomes.refused++;
      continue;
    }
    outcomes.whole++;
    for (const [key, count] of before)
      expect(Number(Buffer.from(table.get(key) ?? []).toString())).toBeGreaterThanOrEqual(count);
  }
  isLoaded = false;
  await Promise.all([...asking, moving]);
  await opened.right.close();
  expect(await end(nodes, 'SIGTERM')).toEqual([0, 0]);
  expect(outcomes.whole).toBeGreaterThan(0);
});
