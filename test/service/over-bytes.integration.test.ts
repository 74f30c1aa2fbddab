/** An application over bytes that is not deterministic, on real nodes. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/index.js';
import { failedReply } from '../../src/replication/shared/failed-reply.js';
import { KvClient, RsmClient } from '../../systems/ironrsm/index.js';
import { campaignOnly } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { beforeEffects, eventually, serviceCluster } from './releases.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const notes = (edition: string) => `import { randomUUID } from 'node:crypto';
const text = (value) => new TextEncoder().encode(value);
export default { name: 'notes', version: 3, initial: { notes: [], key: new Uint8Array(1) },
  apply: (state, request) => {
    const [word, note] = new TextDecoder().decode(request).split(' ');
    if (word === 'list') return { state, reply: text(state.notes.join()) };
    if (word === 'echo') return { state, reply: text(note) };
    if (word === 'long') return { state, reply: text('x'.repeat(2 ** 21)) };
    if (word === 'throw') throw new Error('no');
    if (word === 'scribble') state.key[0]++;
    if (word === 'key') return { state, reply: text(String(state.key[0])) };
    const added = note ?? '${edition}' + randomUUID();
    return { state: { ...state, notes: [...state.notes, added] }, reply: text(added) };
  } };`;

const callerOf = async (config: string) => {
  const client = await connect(config, { timeoutMs: 120_000 });
  onTestFinished(() => client.close());
  return (line: string) => client.call('request', line);
};

it.each(['ironrsm', ...campaignOnly('raft', 'wormpaxos')])(
  'on %s, its data survives the switch to effects, mistakes, a killed leader and an edit',
  async (engine) => {
    const [old, edited] = ['old', 'new'].map((edition) => bench.file(`${edition}.mjs`, notes(edition)));
    const cluster = await serviceCluster(bench, engine);
    await cluster.serve('abc', old, ...beforeEffects);
    const call = await callerOf(cluster.config(old));
    const added = [await call('add early')];
    await cluster.restart('abc', old);
    await eventually(async () => expect((await cluster.rows()).every(({ service }) => service?.build)).toBe(true));

    added.push(await call('add'));
    await expect(call('throw')).rejects.toMatchObject({ known: 'not executed' });
    await expect(call('scribble')).rejects.toThrow(/in place/);
    const likeFailure = new TextDecoder().decode(failedReply('no'));
    expect(await call(`echo ${likeFailure}`)).toBe(likeFailure);
    expect(await call('key')).toBe('0');
    expect(await call('long')).toHaveLength(2 ** 21);
    await cluster.restart(await cluster.leader(), old);
    added.push(await call('add'));

    await cluster.stop('abc');
    await cluster.serve('abc', edited);
    added.push(await call('add'));
    expect(added.map((note) => note.slice(0, 3))).toEqual(['ear', 'old', 'old', 'new']);
    expect(await call('list')).toBe(added.join());
  },
);

it('a module that extends the key-value store is replicated, backed up and restored', async () => {
  const module = bench.file(
    'extended.mjs',
    "import { kv } from 'ironkeel/replication';\nexport default { ...kv, name: 'extended' };",
  );
  const cluster = await serviceCluster(bench, 'ironrsm', 'test', 'a');
  await cluster.serve('a', module);
  const storeAt = async ({ rows }, name: string) => {
    const opened = await RsmClient.open({ cluster: name, replicas: (await rows()).map(({ address }) => address) });
    onTestFinished(() => opened.right.close());
    return new KvClient(opened.right);
  };
  const store = await storeAt(cluster, 'test');
  for (let i = 0; i < 50; i++) await store.set(`key-${i}`, Buffer.from(`value-${i}`), { timeoutMs: 60_000 });
  await cluster.restart('a', module);
  const backup = `${bench.folder}/backup`;
  expect(await bench.run('snapshot', 'save', backup, '--config', cluster.config(module))).toMatchObject({ code: 0 });
  const next = await serviceCluster(bench, 'ironrsm', 'next', 'a');
  expect(await bench.run('snapshot', 'restore', backup, ...next.place('a', module))).toMatchObject({ code: 0 });
  await next.serve('a', module);
  const found = await (await storeAt(next, 'next')).get('key-7', { timeoutMs: 60_000 });
  expect(Buffer.from(found.right).toString()).toBe('value-7');
});

it('with a random initial state and the time, it restarts, and passes an audit without its module', async () => {
  const source = notes('old').replace('notes: []', 'notes: [randomUUID()]').replace('request) =>', 'request, _ms) =>');
  const module = bench.file('random.mjs', source);
  const journals = join(bench.folder, 'journals');
  const cluster = await serviceCluster(bench, 'wormpaxos', 'test', 'a');
  await cluster.serve('a', module, '--journal', journals);
  const call = await callerOf(cluster.config(module));
  const first = await call('list');
  await cluster.stop('a');
  await cluster.serve('a', module, '--journal', journals);
  expect([first, await call('list')]).toEqual([expect.stringMatching(/^[\da-f-]{36}$/), first]);
  await cluster.stop('a', 'SIGTERM');
  rmSync(module);
  expect(await bench.run('audit', journals)).toMatchObject({ code: 0 });
});
