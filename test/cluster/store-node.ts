/** A durable node of a key-value store as a process, and a lock that must outlast whatever happens to it. */
import { expect, onTestFinished } from 'vitest';
import type { Bench, Running, RunOptions } from '../cli/command-line.js';
import { command, RawClient } from '../redis/raw-client.js';
import { DurableClusters, end } from './durable-clusters.js';

export const patiently = { timeout: 60_000, interval: 100 };

/** A node with a connection to its gateway. */
export class StoreNode {
  readonly process: Running;
  #client: RawClient | undefined;

  constructor(bench: Bench, cluster: string, id: string, flags: readonly string[] = [], options: RunOptions = {}) {
    const clusters = new DurableClusters(bench);
    const place = ['--config', clusters.configOf(cluster), '--node', id, '--data-dir', clusters.folderOf(cluster, id)];
    const ports = ['--resp', '0', '--metrics', '0'];
    this.process = bench.startWith(options, ['serve', ...place, '--trace-dir', bench.folder, ...ports, ...flags]);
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

  async switched(expected?: number): Promise<this> {
    const version = expected ?? (await this.metric('protocol_version', 'kind="supported"'));
    expect(version).toBeGreaterThan(0);
    await expect.poll(() => this.metric('protocol_version', 'kind="active"'), patiently).toBe(version);
    return this;
  }

  async kill(): Promise<void> {
    await end([this.process], 'SIGKILL');
    expect(this.process.stderr).not.toContain('"event":"violation"');
  }
}

/** Takes a lock of 600 s. The result checks that no more of it is used up than the time since, and that it runs on. */
export const takeLock = async (node: StoreNode): Promise<(later: StoreNode) => Promise<void>> => {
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
