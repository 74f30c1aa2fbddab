/** An upgrade from a release before 0.7.0, with unchanged flags, loses no write and leaves the store writable. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { earlierBuild, releases, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import { ironkeel } from '../etcd/processes.js';
import { PipelinedClient, type Value, type Words } from '../redis/pipelined-client.js';
import { expectHealthy, patiently, startStore } from './processes.js';
import { asIn512MiB } from './resident.js';

const value = 'x'.repeat(50_000);

const ask = (node: NodeProcess, ...words: Words): Promise<Value> => {
  const client = new PipelinedClient(node.respPort ?? 0);
  return client
    .ask(...words)
    .catch(String)
    .finally(() => client.close());
};

const lastQuota = (node: NodeProcess): unknown => node.log().findLast(({ event }) => event === 'quota');

// 0.2.0 had no quota, so its store is above today's default of 72 MiB. That of 0.3.0 is half full.
const stores = [
  { release: '0.2.0', values: 1600, level: 'warn' },
  { release: '0.3.0', values: 430, level: 'info' },
] as const;

it.for(stores.flatMap((store) => ['ironrsm', 'raft', 'ironkv'].map((system) => ({ ...store, system }))))(
  '$system stays writable after an upgrade from $release, and after its next restart',
  async ({ release, values, level, system }, { skip }) => {
    const missing = whyNoBuild(releases[release]);
    skip(missing !== undefined, missing);
    const shape = system === 'ironkv' ? { nodes: 2 } : { nodes: 3, application: 'kv' };
    const cluster = await startStore({
      system,
      ...shape,
      bin: earlierBuild(releases[release]).bin,
      execArgv: asIn512MiB,
    });
    const first = (): NodeProcess => cluster.node('r1');
    const write = async (prefix: string, count: number): Promise<void> => {
      for (let n = 0; n < count; n += 10) {
        const pairs = Array.from({ length: 10 }, (_, i) => [`${prefix}:${n + i}`, value]).flat();
        await expect.poll(() => ask(first(), 'MSET', ...pairs), patiently).toBe('+OK');
      }
    };
    await write('old', values);
    await Promise.all(cluster.nodes.map((node) => node.end(node.id === 'r1' ? 'SIGKILL' : 'SIGTERM')));
    await Promise.all(cluster.nodes.map((node) => cluster.restart(node, { bin: undefined })));

    const replies: Value[] = [];
    let isLoading = true;
    onTestFinished(() => {
      isLoading = false;
    });
    const load = async (): Promise<void> => {
      while (isLoading) {
        const n = replies.push('') - 1;
        replies[n] = await ask(cluster.node(`r${1 + (n % shape.nodes)}`), 'SET', `load:${n}`, `${n}`);
        await sleep(40);
      }
    };
    const loading = Promise.all([load(), load(), load()]);
    const acknowledged = (): number[] => replies.flatMap((reply, n) => (reply === '+OK' ? [n] : []));
    const restart = async (node: NodeProcess): Promise<void> => {
      await node.end('SIGKILL');
      await cluster.restart(node, { bin: undefined });
      const before = acknowledged().length;
      await expect.poll(() => acknowledged().length, patiently).toBeGreaterThan(before + 30);
    };
    // The default of `kv` rises a moment after the switch.
    const raised = level === 'info' && system !== 'ironkv' && { limitBytes: 72 * 2 ** 20 };
    await expect.poll(() => lastQuota(first()), patiently).toMatchObject({ level, ...raised });
    const { limitBytes } = lastQuota(first()) as { limitBytes: number };
    await write('new', 100);
    const status = async (): Promise<{ id: string; role: string; quota: unknown }[]> =>
      JSON.parse((await ironkeel('status', '--config', cluster.configFile, '--json', '--timeout', '20000')).stdout)
        .rows;
    await restart(cluster.node((await status()).find(({ role }) => role === 'leader')?.id ?? 'r1'));
    await write('later', 100);
    isLoading = false;
    await loading;

    await expect
      .poll(async () => (await status())[0]?.quota, patiently)
      .toMatchObject({ limitBytes, isReached: false, setBy: expect.stringMatching(/^r\d$/) });
    expect(replies.filter((reply) => String(reply).startsWith('-OOM'))).toEqual([]);
    const kept = await ask(first(), 'MGET', ...acknowledged().map((n) => `load:${n}`));
    expect(kept).toEqual({ type: '*', items: acknowledged().map((n) => `$${n}`) });
    expect(await ask(first(), 'EXISTS', ...Array.from({ length: values }, (_, n) => `old:${n}`))).toBe(`:${values}`);
    expectHealthy(cluster.nodes);
  },
);
