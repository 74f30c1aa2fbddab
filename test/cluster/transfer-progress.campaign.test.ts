/** What an operator sees of a state transfer, on real nodes. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/index.js';
import { Bench, logLines, type Running } from '../cli/command-line.js';

const ids = ['a', 'b', 'c'];
const patiently = { timeout: 120_000, interval: 50 };

const eventOf = ({ stderr }: Running, name: string) =>
  logLines(stderr.slice(0, stderr.lastIndexOf('\n') + 1)).find(({ event }) => event === name);

/** Tiny pieces make a small transfer last. A sender waits 30 of these timeouts for a receiver that has paused. */
const engines = [
  ['ironrsm', 'viewTimeoutMs'],

  ['raft', 'electionTimeoutMs'],
  ['ironkv-replicated', 'electionTimeoutMs'],
  ['wormpaxos', 'suspectMs'],
];

it.each(engines)(
  '%s reports a transfer, writes that outrun it, and a small joiner',
  { timeout: 300_000 },
  async (system, timeout) => {
    const bench = new Bench();
    onTestFinished(() => bench.clean());
    const [ports, isGroup, rejoins] = [await bench.ports(3), system === 'ironkv-replicated', system !== 'wormpaxos'];
    const nodes = ids.map((id, i) => ({ id, address: `127.0.0.1:${ports[i]}`, ...(isGroup && { group: 'one' }) }));
    const parameters = { pieceBytesMax: 1024, retainBytesMax: 4096, [timeout]: 2000 };
    const described = { cluster: 'test', system, nodes, parameters, ...(!isGroup && { application: 'kv' }) };
    const config = bench.file('cluster.yaml', JSON.stringify(described));
    const serve = (id: string, ...flags: readonly string[]): Running => {
      const places = ['--data-dir', join(bench.folder, id), '--metrics', '0'];
      return bench.start('serve', '--config', config, '--node', id, ...places, ...flags);
    };
    const status = async (): Promise<string> => (await bench.run('status', '--config', config)).stdout;
    const members = ids.map((id) => serve(id));
    await Promise.all(members.map((node) => node.printed('"event":"ready"')));
    const lost = members.pop() as Running;
    lost.child.kill('SIGKILL');
    await lost.ended;
    const store = await connect(config, { timeoutMs: patiently.timeout });
    onTestFinished(() => store.close());
    for (let i = 0; i < 30; i++)
      await Promise.all(Array.from({ length: 100 }, (_, j) => store.call('set', `${i}/${j}`, 'x'.repeat(1000))));

    if (rejoins) rmSync(join(bench.folder, 'c'), { recursive: true });
    const receiver = rejoins ? serve('c', '--join', '--max-memory', '64KiB') : serve('c');
    const senderIndex = (): number => members.findIndex((node) => eventOf(node, 'transfer') !== undefined);
    await expect.poll(senderIndex, patiently).not.toBe(-1);
    if (rejoins) await receiver.printed('"event":"storeTooLarge"');
    receiver.child.kill('SIGSTOP');

    const sender = members[senderIndex()] as Running;
    const logged = eventOf(sender, 'transfer');
    expect(logged?.doneBytes).toBeGreaterThan(0);
    expect(logged?.totalBytes).toBeGreaterThan(3000 * 1000);
    const metrics = await (await fetch(`http://127.0.0.1:${eventOf(sender, 'metrics')?.port}/metrics`)).text();
    expect(metrics).toMatch(/^ironkeel_transfer_done_bytes [1-9]/m);
    expect(metrics).toMatch(/^ironkeel_transfer_size_bytes \d{7}/m);
    await expect.poll(status, patiently).toMatch(/from [ab]: [\d.]+ \w+ of up to [\d.]+ \w+/);
    for (let i = 0; i < 20; i++) await store.call('set', 'large', 'x'.repeat(100_000));
    await expect.poll(status, patiently).toContain('writes outrun the transfer');
    if (rejoins) await expect.poll(status, patiently).toMatch(/its memory is enough for 64.* but the store holds/);
  },
);
