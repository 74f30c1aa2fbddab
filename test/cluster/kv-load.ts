/** Clusters of IronKV as processes, the load that clients put on them, and how the command line balances it. */

import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { opened, RecordedLoad } from '../../src/tools/recorded-load.js';
import { KvStoreClient } from '../../systems/ironkv/client/client.js';
import { type Bench, lastJson } from '../cli/command-line.js';

/** A configuration of so many hosts, with an administrator. */
export const kvCluster = async (bench: Bench, hosts: number, extra = ''): Promise<string> => {
  const [port] = await bench.ports(1);
  return bench.cluster(hosts, `system: ironkv\nadministrators: ["127.0.0.1:${port}"]\n${extra}`);
};

/** How long answers are waited for: on a machine that is busy with something else, too. */
export const patient = ['--timeout', '30000'] as const;

/** The addresses of the nodes in a file. */
export const addressesIn = (config: string): readonly EndPoint[] =>
  [...readFileSync(config, 'utf8').matchAll(/address: "([^"]*)"/g)].map((match) => endPoint(match[1] ?? ''));

/** Increments in batches of 40 keys, the n-th in all of which is `keyOf(n)`, until what it gives is called. */
export const load = async (config: string, keyOf: (n: number) => string): Promise<() => Promise<void>> => {
  const client = await opened(KvStoreClient.open({ cluster: 'test', hosts: addressesIn(config) }));
  const running = new RecordedLoad();
  running.run(1, async () => {
    for (let n = 0; running.isRunning; n += 40) {
      const keys = Array.from({ length: 40 }, (_, i) => Buffer.from(keyOf(n + i)));
      const answers = await Promise.all(keys.map((key) => client.increment(key, 1, { timeoutMs: 50_000 })));
      if (answers.some(E.isLeft)) throw new Error('an increment was not answered');
    }
  });
  return () => running.stop().finally(() => client.close());
};

/** The n-th of a hundred keys, in order. */
export const keyNamed = (n: number): string => `key-${String(n).padStart(3, '0')}`;

/** What `ironkeel rebalance --apply` says, and does. */
export const rebalance = async (
  bench: Bench,
  config: string,
  ...flags: readonly string[]
): Promise<Readonly<Record<string, unknown>>> => {
  const { code, stdout, stderr } = await bench.run('rebalance', '--config', config, '--json', '--apply', ...flags);
  expect([code, stderr]).toEqual([0, expect.any(String)]);
  return { ...lastJson(stdout), stderr };
};

interface Shown {
  readonly lo: string;
  readonly hi: string | null;
  readonly host: string;
  readonly keys: number;
}

/** Which host has which keys. */
export const rangesOf = async (bench: Bench, config: string): Promise<readonly Shown[]> =>
  lastJson((await bench.run('status', '--config', config, ...patient, '--json')).stdout).ranges as Shown[];

/**
 * So long that even where the machine is busy hundreds of requests come in each period: of fewer a plan may say that
 * they are noise.
 */
export const longPeriods = 'parameters: { loadPeriodMs: 1000 }\n';
