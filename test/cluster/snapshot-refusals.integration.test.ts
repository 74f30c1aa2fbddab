/** What cannot be saved, checked or restored is refused in a sentence, and nothing is changed. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { CounterClient } from '../../src/replication/client/client.js';
import { E } from '../../src/spec/prelude.js';
import { RsmClient } from '../../systems/ironrsm/index.js';
import { Bench, lastJson, logLines } from '../cli/command-line.js';
import { counter, DurableClusters, end, ironkv } from './durable-clusters.js';
import { addressesIn } from './kv-load.js';

let bench: Bench;
let clusters: DurableClusters;
/** Of the only node of a counter, and of the hosts of IronKV. */
let counted: string;
let keys: readonly string[];

beforeAll(async () => {
  bench = new Bench();
  clusters = new DurableClusters(bench);
  await clusters.add('old', 1, counter);
  await clusters.add('keys', 2, ironkv);
  await clusters.add('locks', 2, 'system: lock\n');
  await clusters.add('next', 3, counter);
  const nodes = [
    ...(await clusters.serve('old', 'a')),
    ...(await clusters.serve('keys', 'ab')),
    ...(await clusters.serve('locks', 'ab')),
  ];
  const opened = await RsmClient.open({ cluster: 'old', replicas: addressesIn(clusters.configOf('old')) });
  if (E.isLeft(opened)) throw new Error(opened.left);
  const client = new CounterClient(opened.right);
  for (let count = 1; count <= 3; count++)
    expect(await client.increment({ timeoutMs: 30_000 })).toEqual(E.right(count));
  await opened.right.close();
  counted = (await clusters.save('old', 'a'))[0] as string;
  keys = await clusters.save('keys', 'ab');
  await end(nodes, 'SIGKILL');
}, 60_000);
afterAll(() => bench.clean());

/** One sentence on stderr, nothing on stdout, exit code 2. */
const expectRefused = async (sentence: RegExp, ...args: readonly string[]): Promise<void> => {
  const { code, stdout, stderr } = await bench.run('snapshot', ...args);
  expect(stderr).toMatch(/^ironkeel: [^\n]*\.\n$/);
  expect(stderr).toMatch(sentence);
  expect([code, stdout]).toEqual([2, '']);
};

/** The names and bytes of the files in a folder. */
const heldIn = (folder: string): ReadonlyMap<string, string> =>
  new Map(readdirSync(folder).map((name) => [name, readFileSync(`${folder}/${name}`, 'latin1')]));

describe('ironkeel snapshot save', () => {
  const save = (directory: string, file: string, sentence: RegExp) =>
    expectRefused(sentence, 'save', '--data-dir', directory, file);

  it("overwrites nothing, and never writes into the node's data directory", async () => {
    const before = readFileSync(counted);
    await save(clusters.folderOf('old', 'a'), counted, /already exists\. Choose a new file name/);
    expect(readFileSync(counted)).toEqual(before);
    const held = readdirSync(clusters.folderOf('old', 'a'));
    await save(clusters.folderOf('old', 'a'), `${clusters.folderOf('old', 'a')}/state.9.1`, /Choose a file elsewhere/);
    expect(readdirSync(clusters.folderOf('old', 'a'))).toEqual(held);
    await save(clusters.folderOf('old', 'a'), `${bench.folder}/no/where`, /cannot be written: .*ENOENT/);
  });

  it('leaves the data directory unchanged, even that of a stopped node', async () => {
    const folder = clusters.folderOf('old', 'a');
    const held = heldIn(folder);
    const file = `${bench.folder}/later`;
    expect(await bench.run('snapshot', 'save', '--data-dir', folder, file)).toMatchObject({ code: 0, stderr: '' });
    expect(heldIn(folder)).toEqual(held);
  });

  it('refuses a path that is not a data directory, and systems without snapshots', async () => {
    const file = `${bench.folder}/never`;
    await save(
      `${bench.folder}/none`,
      file,
      /is not an Ironkeel data directory\. Pass the directory of a node that runs/,
    );
    expect(readdirSync(bench.folder)).not.toContain('none');
    await save(bench.folder, file, /is not an Ironkeel data directory/);
    await save(clusters.folderOf('locks', 'a'), file, /lock does not support snapshots/);
    expect(readdirSync(bench.folder)).not.toContain('never');
  });

  it('refuses a corrupt WAL', async () => {
    const folder = `${bench.folder}/damaged`;
    mkdirSync(folder);
    for (const name of readdirSync(clusters.folderOf('old', 'a'))) {
      const bytes = readFileSync(`${clusters.folderOf('old', 'a')}/${name}`);
      // In the middle of the records, which zeros follow.
      const at = bytes.findLastIndex((byte) => byte !== 0) >> 1;
      if (name.endsWith('.journal')) bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
      writeFileSync(`${folder}/${name}`, bytes);
    }
    await save(folder, `${bench.folder}/never`, /is damaged/);
  });
});

describe('ironkeel snapshot check', () => {
  it('describes the contents of intact snapshots', async () => {
    const { code, stdout } = await bench.run('snapshot', 'check', counted, ...keys);
    expect(code).toBe(0);
    expect(stdout).toMatch(
      /is intact: node a of cluster "old" \(ironrsm with counter\), \d+ batches executed, saved 2/,
    );
    expect(stdout).toMatch(/is intact: node b of cluster "keys" \(ironkv\), 0 keys, saved 2/);
    const json = lastJson((await bench.run('snapshot', 'check', counted, '--json')).stdout);
    expect(json).toMatchObject({ ok: true, files: [{ cluster: 'old', node: 'a', system: 'ironrsm' }] });
  });

  it('refuses a corrupt, truncated, foreign or missing file', async () => {
    const whole = readFileSync(counted);
    const changed = Buffer.from(whole);
    changed[whole.length >> 1] ^= 1;
    for (const [bytes, sentence] of [
      [changed, /is not an intact snapshot/],
      [whole.subarray(0, whole.length >> 1), /is not an intact snapshot: it is damaged or truncated/],
      [whole.subarray(0, whole.indexOf('\n') + 1), /truncated/],
      [Buffer.alloc(0), /truncated/],
      [Buffer.from('cluster: test\nsystem: lock\n'), /is not an intact snapshot/],
    ] as const)
      await expectRefused(sentence, 'check', bench.file('bad', bytes));
    await expectRefused(/none does not exist/, 'check', `${bench.folder}/none`);
    await expectRefused(/is not a complete backup/, 'check', bench.folder);
    const folder = clusters.folderOf('keys', 'a');
    await expectRefused(/is not an intact snapshot/, 'check', `${folder}/node.json`);
  });
});

describe('ironkeel snapshot restore', () => {
  const restore = (sentence: RegExp, cluster: string, ...files: readonly string[]) => {
    const place = ['--config', clusters.configOf(cluster), '--node', 'a', '--data-dir', `${bench.folder}/made`];
    return expectRefused(sentence, 'restore', ...place, ...files);
  };

  it('refuses snapshots that do not fit the cluster', async () => {
    await clusters.add('store', 1, 'system: ironrsm\napplication: kv\n');
    await clusters.add('more', 1, ironkv);
    await restore(/is a snapshot of ironkv, but "next" runs ironrsm/, 'next', keys[0] as string);
    await restore(/was saved with the application counter 1, but "store" runs kv 2/, 'store', counted);
    await restore(/has the same name as the old one, "old"/, 'old', counted);
    await restore(/the snapshots of b are needed too/, 'more', keys[0] as string);
    await restore(/two of the snapshots are from node a\. Pass only one of them/, 'more', ...keys, keys[0] as string);
    await restore(/are from different clusters/, 'next', counted, keys[0] as string);
    await restore(/lock does not support snapshots/, 'locks', counted);
    await restore(/is not an intact snapshot/, 'next', clusters.configOf('old'));
    await expectRefused(
      /The node "x" is not in/,
      'restore',
      '--config',
      clusters.configOf('next'),
      '--node',
      'x',
      counted,
    );
    expect(readdirSync(bench.folder)).not.toContain('made');
  });

  it('overwrites nothing', async () => {
    mkdirSync(`${bench.folder}/made`);
    writeFileSync(`${bench.folder}/made/mine`, 'mine');
    await restore(/made is not empty\. Choose an empty or new directory/, 'next', counted);
    expect(readdirSync(`${bench.folder}/made`)).toEqual(['mine']);
  });
});

describe('a node that was not restored from the same snapshots as its peers', () => {
  it('is refused, whether it has no snapshot or a different one', async () => {
    await clusters.restoreAll('next', 'ab', [counted]);
    const others = [clusters.start('next', 'a'), clusters.start('next', 'b')];
    const refused = async (): Promise<void> => {
      const stranger = clusters.start('next', 'c');
      expect((await stranger.ended).code).toBe(2);
      const last = logLines(stranger.stderr).find(({ event }) => event === 'excluded');
      expect(last?.message).toMatch(
        /this node and node [ab] were not restored from the same snapshots\. Run ironkeel snapshot restore/,
      );
    };
    await refused();
    rmSync(clusters.folderOf('next', 'c'), { recursive: true });
    const another = `${bench.folder}/another`;
    await bench.run('snapshot', 'save', '--data-dir', clusters.folderOf('old', 'a'), another);
    await clusters.restoreAll('next', 'c', [another]);
    await refused();
    await others[0]?.printed('this node and node c were not restored from the same snapshots');
    rmSync(clusters.folderOf('next', 'c'), { recursive: true });
    await clusters.restoreAll('next', 'c', [counted]);
    const third = clusters.start('next', 'c');
    await Promise.all([...others, third].map((node) => node.printed('"event":"ready"')));
    expect(await end([...others, third], 'SIGTERM')).toEqual([0, 0, 0]);
  });
});
