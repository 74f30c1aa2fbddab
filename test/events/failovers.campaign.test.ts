/** Two workers of one consumer, and a writer with keys, on real nodes that fail, change and are restored. */
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { connect, consume, readCursor, readEvents } from '../../src/index.js';
import { Bench, lastJson } from '../cli/command-line.js';
import { OperatedCluster } from '../cluster/operated-cluster.js';
import { patiently } from '../server/secured-node.js';

const entry = fileURLToPath(new URL('../../dist/src/index.js', import.meta.url));
const service = `import { S, service } from ${JSON.stringify(entry)};
export default service({ name: 'till', init: 0, events: { paid: S.nat }, consumers: ['mail'],
  requests: { pay: { args: { n: S.nat }, returns: S.nat, apply: (count, { n }, { emit }) => [count + 1, emit('paid', n) ?? count + 1] } } });
`;

it.each(['ironrsm', 'raft'] as const)(
  'workers see every event in order on %s',
  { timeout: 600_000 },
  async (engine) => {
    const bench = new Bench();
    onTestFinished(() => bench.clean());
    const module = bench.file('till.mjs', service);
    const clusterOf = (name: string, ids: string) => {
      const made = new OperatedCluster(bench, name, engine);
      made.set({ application: module });
      return made.list(ids);
    };
    const serve = async (of: OperatedCluster, id: string, ...flags: string[]) => {
      const config = join(bench.folder, of === cluster ? 'till.yaml' : 'restored.yaml');
      const node = bench.start('serve', '--config', config, '--node', id, '--data-dir', of.pathOf(id), ...flags);
      await node.printed(flags.length === 0 ? '"event":"ready"' : '"event":"returning"');
      return node;
    };
    const open = async (name: string) => {
      const client = await connect(join(bench.folder, `${name}.yaml`), { timeoutMs: 1000 });
      onTestFinished(() => client.close());
      return client;
    };
    const cluster = await clusterOf('till', 'abc');
    const nodes = Object.fromEntries(await Promise.all([...'abc'].map(async (id) => [id, await serve(cluster, id)])));
    const leader = async (): Promise<string> => {
      const find = async () =>
        lastJson((await cluster.run('status', '--json')).stdout).rows.find(({ role }) => role === 'leader')?.id;
      for (;;) for (const id of [await find()]) if (id !== undefined) return id;
    };

    const handled = [];
    const workers = [await open('till'), await open('till')];
    const ended = workers.map((client, worker) =>
      consume(client, 'mail', (event) => handled.push({ worker, ...event }), {
        leaseMs: 3000,
        onError: () => undefined,
      }),
    );
    const writer = await open('till');
    let paid = 0;
    let isWriting = true;
    const writing = (async () => {
      while (isWriting) {
        const { right } = await writer.with({ idempotencyKey: `${paid + 1}` }).tryCall('pay', paid + 1);
        if (right !== undefined) expect(right).toBe(++paid);
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
    })();
    const progress = async (): Promise<void> => {
      const goal = paid + 20;
      await expect.poll(() => handled.at(-1)?.id ?? 0, patiently).toBeGreaterThan(goal);
    };

    await progress();
    const killed = await leader();
    nodes[killed].child.kill('SIGKILL');
    await progress();
    nodes[killed] = await serve(cluster, killed);
    const backup = join(bench.folder, 'backup');
    expect(await cluster.run('snapshot', 'save', backup)).toMatchObject({ code: 0 });
    const frozen = nodes[await leader()].child;
    frozen.kill('SIGSTOP');
    await progress();
    frozen.kill('SIGCONT');
    await workers[handled.at(-1).worker].close();
    await progress();
    await cluster.list('d', { joined: true });
    await serve(cluster, 'd', '--join');
    await expect
      .poll(() => cluster.run('member', 'add', 'd', '--timeout', '60000'), patiently)
      .toMatchObject({ code: 0 });
    expect(await cluster.run('member', 'remove', await leader(), '--timeout', '60000')).toMatchObject({ code: 0 });
    await progress();
    isWriting = false;
    await writing;

    const reader = writer.with({ timeoutMs: 30_000 });
    await expect.poll(async () => (await readCursor(reader, 'mail')).lag, patiently).toBe(0);
    const committed = await Array.fromAsync(readEvents(reader));
    expect(committed.slice(0, paid)).toEqual(
      Array.from({ length: paid }, (_, i) => ({ id: i + 1, name: 'paid', value: i + 1 })),
    );
    let highest = 0;
    for (const { worker: _, ...event } of handled) {
      expect([event, event.id <= highest + 1]).toEqual([committed[event.id - 1], true]);
      highest = Math.max(highest, event.id);
    }
    expect([highest, new Set(handled.map(({ worker }) => worker)).size]).toEqual([committed.length, 2]);
    await Promise.all([...workers.map((client) => client.close()), ...ended]);

    const restored = await clusterOf('restored', 'a');
    renameSync(module, `${module}.away`);
    await restored.restore('a', backup);
    renameSync(`${module}.away`, module);
    await serve(restored, 'a');
    const client = (await open('restored')).with({ timeoutMs: 30_000 });
    expect(await client.with({ idempotencyKey: '1' }).call('pay', 1)).toBe(1);
    await client.call('pay', 0);
    expect((await Array.fromAsync(readEvents(client))).at(-1).id).toBeGreaterThan(1e15);
    await expect(readEvents(client, { after: highest }).next()).rejects.toMatchObject({ tag: 'EventsGone' });
  },
);
