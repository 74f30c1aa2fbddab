/** Hosts of IronKV join and leave while clients write, and processes are killed in the middle of each change. */

import { appendFileSync, readFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { E } from '../../src/spec/prelude.js';
import { GapRecorder } from '../../src/tools/gap-recorder.js';
import { KvStoreClient } from '../../systems/ironkv/client/client.js';
import { Bench, type Running } from '../cli/command-line.js';
import { addressesIn, keyNamed, kvCluster, patient } from './kv-load.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const keysCount = 100;

/** Increments keys in turn until it is stopped, each counted once it was answered. Knows the founders alone. */
class Counting {
  readonly gaps = new GapRecorder();
  readonly counts = new Array<number>(keysCount).fill(0);
  #asking = true;
  readonly #client: KvStoreClient;
  readonly #asked: Promise<unknown>;

  private constructor(client: KvStoreClient) {
    this.#client = client;
    this.#asked = Promise.all(Array.from({ length: 8 }, (_, lane) => this.#ask(lane)));
    this.#asked.catch(() => undefined);
  }

  static async begin(config: string): Promise<Counting> {
    const opened = await KvStoreClient.open({ cluster: 'test', hosts: addressesIn(config) });
    if (E.isLeft(opened)) throw new Error(opened.left);
    return new Counting(opened.right);
  }

  async #ask(lane: number): Promise<void> {
    for (let n = lane; this.#asking; n += 8) {
      const key = n % keysCount;
      const answer = await this.#client.increment(Buffer.from(keyNamed(key)), 1, { timeoutMs: 100_000 });
      if (E.isLeft(answer)) throw new Error(`an increment was not answered: ${answer.left.message}`);
      this.gaps.answered();
      this.counts[key] = (this.counts[key] ?? 0) + 1;
    }
  }

  /** What is stored, once nothing is under way. */
  async stop(): Promise<readonly number[]> {
    this.#asking = false;
    await this.#asked;
    const stored = await Promise.all(
      this.counts.map(async (_, n) => {
        const value = await this.#client.get(Buffer.from(keyNamed(n)), { timeoutMs: 60_000 });
        return E.isRight(value) ? Number(Buffer.from(value.right ?? []).toString()) : Number.NaN;
      }),
    );
    await this.#client.close();
    return stored;
  }
}

const start = (config: string, id: string, ...flags: readonly string[]): Running => {
  const place = ['--data-dir', `${bench.folder}/${id}`, '--trace-dir', bench.folder];
  return bench.start('serve', '--config', config, '--node', id, ...place, ...flags);
};

const isReady = (node: Running): Promise<unknown> => node.printed('"event":"ready"');

const restarted = async (config: string, node: Running, id: string): Promise<Running> => {
  node.child.kill('SIGKILL');
  await node.ended;
  const again = start(config, id);
  await isReady(again);
  return again;
};

/** A command in a process of its own, so that a node may be killed meanwhile. */
const ordered = (config: string, ...words: readonly string[]): Running =>
  bench.start(...words.slice(0, 2), ...words.slice(2), '--config', config);

describe('hosts of IronKV under load', () => {
  it('join, get keys, and leave, each killed in between, and no write is lost', async () => {
    const founders = await kvCluster(bench, 2);
    const [port] = await bench.ports(1);
    const config = bench.file('joined.yaml', readFileSync(founders, 'utf8'));
    appendFileSync(config, `  - { id: c, address: "127.0.0.1:${port}", joined: true }\n`);
    const [first, second] = [start(founders, 'a'), start(founders, 'b')];
    await Promise.all([first, second].map(isReady));
    const load = await Counting.begin(founders);

    const newcomer = start(config, 'c', '--join');
    await newcomer.printed('"event":"returning"');
    const joins = ordered(config, 'member', 'add', 'c');
    const b = await restarted(founders, second, 'b');
    expect([(await joins.ended).code, joins.stderr]).toEqual([0, '']);
    await isReady(newcomer);

    const moves = ordered(config, 'client', 'shard', keyNamed(30), '', 'c', ...patient);
    const c = await restarted(config, newcomer, 'c');
    expect((await moves.ended).code).toBe(0);

    const leaves = ordered(config, 'member', 'remove', 'a');
    const a = await restarted(founders, first, 'a');
    expect([(await leaves.ended).code, leaves.stderr]).toEqual([0, '']);
    const left = await a.ended;
    expect([left.code, left.stderr]).toEqual([0, expect.stringContaining('removed from the cluster')]);

    const stored = await load.stop();
    expect(stored).toEqual(load.counts);
    for (const node of [b, c]) {
      node.child.kill('SIGTERM');
      const { code, stderr } = await node.ended;
      expect([code, stderr]).toEqual([0, expect.stringContaining('"violations":0')]);
    }
  });
});
