/** TTLs on real nodes whose date is wrong, across restarts, reboots and restores, and the removal of expired keys. */
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { command, RawClient } from '../gateway/raw-client.js';
import { Bench, type Running } from './command-line.js';
import { DurableClusters, end, ironkv } from './durable-clusters.js';

let bench: Bench;
let clusters: DurableClusters;
beforeEach(() => {
  bench = new Bench();
  clusters = new DurableClusters(bench);
});
afterEach(() => bench.clean());

const ironrsm = 'system: ironrsm\napplication: kv\n';
const hourMs = 3_600_000;
const patiently = { timeout: 60_000, interval: 100 };

/** A node with a connection to its gateway. */
class Node {
  readonly process: Running;
  #client: RawClient | undefined;

  constructor(cluster: string, id: string, dateErrorMs = 0, flags: readonly string[] = []) {
    const date = bench.file(`date${dateErrorMs}.cjs`, `const { now } = Date; Date.now = () => now() + ${dateErrorMs};`);
    const place = ['--config', clusters.configOf(cluster), '--node', id, '--data-dir', clusters.folderOf(cluster, id)];
    const ports = ['--resp', '0', '--metrics', '0'];
    const words = ['serve', ...place, '--trace-dir', bench.folder, ...ports, ...flags];
    this.process = bench.startWith({ execArgv: ['--require', date] }, words);
  }

  #port(pattern: RegExp): number {
    return Number(pattern.exec(this.process.stderr)?.[1]);
  }

  async serving(): Promise<this> {
    await this.process.printed('"event":"ready"');
    const client = new RawClient(this.#port(/"resp":(\d+)/));
    onTestFinished(() => void client.socket.destroy());
    this.#client = client;
    await expect.poll(() => this.ask('EXISTS', 'nothing'), patiently).toBe(':0');
    return this;
  }

  /** The first line of each reply. */
  async askAll(commands: readonly (readonly string[])[]): Promise<readonly string[]> {
    const client = this.#client as RawClient;
    client.socket.write(commands.map((words) => command(...words)).join(''));
    const lines: string[] = [];
    while (lines.length < commands.length) lines.push(await client.line());
    return lines;
  }

  async ask(...words: readonly string[]): Promise<string> {
    return (await this.askAll([words]))[0] as string;
  }

  async leftMs(key: string): Promise<number> {
    return Number((await this.ask('PTTL', key)).slice(1));
  }

  async metric(name: string, label = ''): Promise<number> {
    const port = this.#port(/"event":"metrics","port":(\d+)/);
    const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    return Number(new RegExp(`^ironkeel_${name}(?:\\{.*${label}.*\\})? (\\d+)$`, 'm').exec(text)?.[1]);
  }

  async switched(): Promise<this> {
    await expect.poll(() => this.metric('protocol_version', 'kind="active"'), patiently).toBe(3);
    return this;
  }

  async kill(): Promise<void> {
    await end([this.process], 'SIGKILL');
    expect(this.process.stderr).not.toContain('"event":"violation"');
  }
}

/** A node without `clock.json` cannot tell its restart from a reboot. */
const reboot = (cluster: string, id: string): void => rmSync(`${clusters.folderOf(cluster, id)}/clock.json`);

/** Takes a lock of 600 s. The result checks that no more of it is used up than the time since, and that it runs on. */
const takeLock = async (node: Node): Promise<(later: Node) => Promise<void>> => {
  const sinceMs = performance.now();
  expect(await node.ask('SET', 'lock', 'first', 'NX', 'EX', '600')).toBe('+OK');
  let lastMs = 600_000;
  return async (later) => {
    const leftMs = await later.leftMs('lock');
    // Before version 3, an election may count the time of its messages twice.
    expect(leftMs).toBeGreaterThan(600_000 - 2 * (performance.now() - sinceMs));
    expect(leftMs).toBeLessThanOrEqual(lastMs);
    expect(await later.ask('SET', 'lock', 'second', 'NX')).toBe('$-1');
    await expect.poll(() => later.leftMs('lock'), patiently).toBeLessThan(leftMs);
    lastMs = leftMs;
  };
};

describe.each([
  { name: 'IronRSM', system: ironrsm },
  { name: 'IronKV', system: ironkv },
])('one node of $name', ({ system }) => {
  it('keeps a lock through a restart at version 1, and through reboots, whatever the date is', async () => {
    await clusters.add('one', 1, system);
    const held = ['--hold-version', '1'];
    let node = await new Node('one', 'a', 0, held).serving();
    const expectLock = await takeLock(node);
    await node.kill();
    node = await new Node('one', 'a', hourMs).serving();
    await expectLock(node);
    await node.switched();
    for (const dateErrorMs of [hourMs, -hourMs]) {
      await expectLock(node);
      await node.kill();
      reboot('one', 'a');
      node = await new Node('one', 'a', dateErrorMs).serving();
    }
    await expectLock(node);
    await node.kill();
  });

  it('does not revive an expired key in a restore, and keeps the TTL of a live one', async () => {
    await clusters.add('old', 1, system);
    // At version 1 nothing removes the key, or moves the log's time.
    const old = await new Node('old', 'a', 0, ['--hold-version', '1']).serving();
    const expectLock = await takeLock(old);
    expect(await old.ask('SET', 'token', 'secret', 'PX', '2000')).toBe('+OK');
    await sleep(2100);
    const files = await clusters.save('old', 'a');
    await old.kill();
    await clusters.add('new', 1, system);
    await clusters.restoreAll('new', 'a', files);
    const restored = await new Node('new', 'a', hourMs).serving();
    expect(await restored.leftMs('token')).toBe(-2);
    expect(await restored.leftMs('lock')).toBeLessThan(598_000);
    await expectLock(restored);
    await restored.kill();
  });

  it('removes expired keys in bulk while no client writes', async () => {
    await clusters.add('one', 1, system);
    const node = await (await new Node('one', 'a').serving()).switched();
    const keys = Array.from({ length: 3000 }, (_, i) => `key${i}`);
    await node.askAll([['SET', 'stays', 'x', 'EX', '600'], ...keys.map((key) => ['SET', key, 'x', 'PX', '1500'])]);
    await expect.poll(() => node.ask('DBSIZE'), patiently).toBe(':1');
    expect(await node.ask('DEL', 'stays')).toBe(':1');
    expect(await node.askAll([['RANDOMKEY'], ['KEYS', '*']])).toEqual(['$-1', '*0']);
    await node.kill();
  });
});

describe('IronRSM', () => {
  it('answers RANDOMKEY in a few batches while expired keys are still stored', async () => {
    await clusters.add('one', 1, ironrsm);
    const node = await new Node('one', 'a', 0, ['--hold-version', '1']).serving();
    await node.askAll(Array.from({ length: 1000 }, (_, i) => ['SET', `key${i}`, 'x', 'PX', '1500']));
    await sleep(1600);
    const before = await node.metric('batches_executed_total');
    expect(await node.ask('RANDOMKEY')).toBe('$-1');
    expect((await node.metric('batches_executed_total')) - before).toBeLessThan(20);
  });

  it('keeps a lock when followers restart and reboot with a wrong date, and an idle cluster loses its leader', async () => {
    await clusters.add('three', 3, ironrsm);
    const nodes = await Promise.all([...'abc'].map((id) => new Node('three', id).serving()));
    await Promise.all(nodes.map((node) => node.switched()));
    const expectLock = await takeLock(nodes[0] as Node);
    const [first, second, third] = nodes as [Node, Node, Node];
    await second.kill();
    const restarted = await new Node('three', 'b', hourMs).serving();
    await third.kill();
    reboot('three', 'c');
    const rebooted = await new Node('three', 'c', hourMs).serving();
    await expectLock(rebooted);
    await first.kill();
    // No client asks, so only a missed tick can lead to the election.
    const before = await restarted.metric('batches_executed_total');
    await expect.poll(() => restarted.metric('batches_executed_total'), patiently).toBeGreaterThan(before + 1);
    await expectLock(restarted);
    await Promise.all([restarted.kill(), rebooted.kill()]);
  });
});
