/** Real nodes whose data directories are rolled back or damaged while they are down. */
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Load, mistakeIn } from '../../bench/restarts/load.js';
import { systemDisk } from '../../src/host/disk.js';
import { JournalReader } from '../../src/host/journal/index.js';
import { readMarks } from '../../src/node/storage/mark-file.js';
import { setAsideAmong } from '../../src/node/storage/set-aside.js';
import { actionIn } from '../../src/refinement/host/action-text.js';
import { CounterClient } from '../../src/replication/client/client.js';
import { E } from '../../src/spec/prelude.js';
import { RsmClient } from '../../systems/ironrsm/index.js';
import { isCampaign } from '../campaign-size.js';
import { Bench, logLines, type Running } from '../cli/command-line.js';
import { counter, DurableClusters, end, ironkv } from './durable-clusters.js';
import { addressesIn } from './kv-load.js';

const kv = 'system: ironrsm\napplication: kv\n';
const patience = { timeout: 60_000 };

let bench: Bench;
let clusters: DurableClusters;
/** The latest process of each node of the cluster "test". */
let nodes: Record<string, Running>;
beforeEach(() => {
  bench = new Bench();
  clusters = new DurableClusters(bench);
  nodes = {};
});
afterEach(() => bench.clean());

const directoryOf = (id: string): string => clusters.folderOf('test', id);
const node = (id: string): Running => nodes[id] as Running;
const ready = (id: string): Promise<void> => node(id).printed('"event":"ready"');
const kill = (ids: string): Promise<unknown> => end([...ids].map(node), 'SIGKILL');
const eventsOf = (id: string, name: string) => logLines(node(id).stderr).filter(({ event }) => event === name);

const start = (id: string, ...flags: readonly string[]): Running => {
  const place = ['--data-dir', directoryOf(id), '--trace-dir', bench.folder];
  nodes[id] = bench.start('serve', '--config', clusters.configOf('test'), '--node', id, ...place, ...flags);
  return node(id);
};

const serve = async (ids: string): Promise<void> => {
  for (const id of ids) start(id);
  await Promise.all([...ids].map(ready));
};

const client = async (cluster: string, ...words: readonly string[]): Promise<string> =>
  (await bench.run('client', '--config', clusters.configOf(cluster), ...words, '--timeout', '60000')).stdout.trim();

const highWaterOf = (id: string) => readMarks(systemDisk, join(directoryOf(id), 'high-water'))[0];

/** Copies the directory of a node, restarts the node, and waits until `witness` has seen that. */
const copyAndGoOn = async (id: string, witness: string): Promise<void> => {
  await kill(id);
  cpSync(directoryOf(id), `${directoryOf(id)}.copy`, { recursive: true });
  await serve(id);
  const { life, start } = highWaterOf(id) ?? {};
  const marks = () => readMarks(systemDisk, join(directoryOf(witness), 'peer-marks'));
  await expect.poll(marks, patience).toContainEqual(expect.objectContaining({ life, start }));
};

const putCopyBack = (id: string): void => {
  rmSync(directoryOf(id), { recursive: true });
  renameSync(`${directoryOf(id)}.copy`, directoryOf(id));
};

/** The middle of the last durable record of a stopped node; `undefined` if a checkpoint has just replaced it. */
const lastDurableRecord = (id: string): { readonly path: string; readonly at: number } | undefined => {
  const step = highWaterOf(id)?.step;
  for (const name of readdirSync(directoryOf(id)).filter((other) => other.endsWith('.journal'))) {
    const reader = new JournalReader([join(directoryOf(id), name)], actionIn);
    let item = reader.next();
    while (item.tag === 'step' && item.record.step !== step) item = reader.next();
    reader.close();
    if (item.tag === 'step') return { path: reader.path, at: reader.offset - 40 };
  }
  return undefined;
};

/** Kills a node, and damages its last durable record. */
const damage = async (id: string, how: 'truncate' | 'flip'): Promise<void> => {
  await kill(id);
  const record = lastDurableRecord(id);
  if (record === undefined) {
    await serve(id);
    await expect.poll(() => highWaterOf(id)?.step, patience).toBeGreaterThan(0);
    return damage(id, how);
  }
  const bytes = readFileSync(record.path);
  bytes[record.at] = (bytes[record.at] as number) ^ 1;
  if (how === 'flip') writeFileSync(record.path, bytes);
  else truncateSync(record.path, record.at);
};

describe('three replicas', () => {
  it('lose nothing under load while one directory is rolled back, truncated and bit-flipped in turn', async () => {
    await clusters.add('test', 3, counter);
    await serve('abc');
    const opened = await RsmClient.open({ cluster: 'test', replicas: addressesIn(clusters.configOf('test')) });
    if (E.isLeft(opened)) throw new Error(opened.left);
    const increments = new CounterClient(opened.right);
    const load = new Load();
    load.drive(opened.right, () => increments.increment({ timeoutMs: 600_000 }), 8);
    const faults = [
      [
        'rolledBack',
        () =>
          copyAndGoOn('a', 'b')
            .then(() => kill('a'))
            .then(() => putCopyBack('a')),
      ],
      ['damaged', () => damage('a', 'truncate')],
      ['damaged', () => damage('a', 'flip')],
    ] as const;
    for (const [i, [cause, inflict]] of faults.entries()) {
      await load.answers(100);
      // Requests stay in flight throughout.
      load.until = load.answered.length + 1000;
      await inflict();
      start('a', '--metrics', '0');
      await ready('a');
      expect(eventsOf('a', 'storageSetAside')).toMatchObject([{ level: 'error', cause }]);
      const metrics = await (await fetch(`http://127.0.0.1:${eventsOf('a', 'metrics')[0]?.port}/metrics`)).text();
      expect(metrics).toContain('ironkeel_storage_rejoins_total 1\n');
      expect(metrics).toContain(`ironkeel_storage_set_aside ${i + 1}\n`);
      // Without c, every answer needs the vote of a.
      node('c').child.kill('SIGSTOP');
      await load.answers(50);
      await load.freshAnswer();
      node('c').child.kill('SIGCONT');
    }
    await load.close();
    expect([load.failures, mistakeIn(load.answered)]).toEqual([[], undefined]);
    for (const id of 'bc') expect(setAsideAmong(readdirSync(directoryOf(id)))).toEqual([]);
    expect(await end([...'abc'].map(node), 'SIGTERM')).toEqual([0, 0, 0]);
  }, 300_000);

  it.runIf(isCampaign)(
    'stop a rolled-back node when its witness comes back, and make it wait for an intact majority',
    async () => {
      await clusters.add('test', 3, kv);
      await serve('abc');
      await copyAndGoOn('a', 'b');
      await client('test', 'set', 'k', 'new');
      await kill('abc');
      putCopyBack('a');
      rmSync(join(directoryOf('a'), 'place'));
      // Like a volume snapshot, this does not look like a copy. No witness is reachable, so nobody notices for now.
      await serve('a');
      start('b');
      expect((await node('a').ended).code).toBe(3);
      expect(eventsOf('a', 'storageRolledBack')).toHaveLength(1);
      await ready('b');
      await start('a').printed('"event":"waiting"');
      await node('a').printed('"event":"returning"');
      expect(eventsOf('a', 'storageSetAside')).toMatchObject([{ cause: 'rolledBack' }]);
      // The new incarnation survives a crash while it waits.
      await kill('a');
      await start('a').printed('"event":"returning"');
      expect([eventsOf('a', 'ready'), eventsOf('a', 'storageSetAside')]).toEqual([[], []]);
      await serve('c');
      await ready('a');
      await kill('b');
      expect(await client('test', 'get', 'k')).toBe('new');
    },
    300_000,
  );

  it.runIf(isCampaign)(
    'of a restored cluster rejoin with the restored data, by themselves or with --join',
    async () => {
      await clusters.add('old', 1, kv);
      const old = await clusters.serve('old', 'a');
      await client('old', 'set', 'k', 'restored');
      await end(old, 'SIGTERM');
      const snapshots = await clusters.save('old', 'a');
      await clusters.add('test', 3, kv);
      await clusters.restoreAll('test', 'abc', snapshots);
      await serve('abc');
      await client('test', 'set', 'other', 'later');
      await damage('a', 'truncate');
      await serve('a');
      await kill('b');
      rmSync(directoryOf('b'), { recursive: true });
      await clusters.restoreAll('test', 'b', snapshots);
      start('b', '--join');
      await ready('b');
      await kill('c');
      expect(await client('test', 'get', 'k')).toBe('restored');
      expect(await end([node('a'), node('b')], 'SIGTERM')).toEqual([0, 0]);
    },
    300_000,
  );
});

it.runIf(isCampaign)(
  'a host of IronKV refuses to start on an older copy, even after its witness is gone',
  async () => {
    await clusters.add('test', 2, ironkv);
    await serve('ab');
    await copyAndGoOn('a', 'b');
    await kill('a');
    putCopyBack('a');
    const names = readdirSync(directoryOf('a'));
    expect(await start('a').ended).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('but node b saw this node'),
    });
    await kill('b');
    expect(await start('a').ended).toMatchObject({ code: 2, stderr: expect.stringContaining('is an older copy') });
    expect(readdirSync(directoryOf('a')).sort()).toEqual([...names, 'rolled-back'].sort());
  },
  120_000,
);
