/** Clusters of real processes for the tests of the memory quota. */
import { tmpdir } from 'node:os';
import { expect, onTestFinished } from 'vitest';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import { ProcessCluster, type ProcessClusterOptions } from '../../src/tools/processes/process-cluster.js';
import { redis } from '../../src/vitest/contract/redis.js';

/** Only ends a test that hangs. */
export const patiently = { timeout: 60_000, interval: 100 };

/** A durable cluster with gateways, which stops with the test. */
export const startStore = async (options: Omit<ProcessClusterOptions, 'name' | 'check'>): Promise<ProcessCluster> => {
  const cluster = await ProcessCluster.start({
    name: 'quota',
    check: 'inline',
    durable: true,
    resp: true,
    administrators: 1,
    traceDir: tmpdir(),
    ...options,
  });
  onTestFinished(async () => void (await cluster.stop(0)));
  return cluster;
};

/** Waits until a value of `bytes` at `key` is refused. */
export const refuses = (node: NodeProcess, key: string, bytes: number): Promise<void> =>
  expect
    .poll(async () => [await redis(node, `SETRANGE ${key} ${bytes} x`), await redis(node, `DEL ${key}`)][0], patiently)
    .toMatch(/^-OOM /);

/** No node has exited, and the judge has refused no step. */
export const expectHealthy = (nodes: readonly NodeProcess[]): void => {
  for (const node of nodes) {
    expect(node.exit, node.logTail()).toBeUndefined();
    expect(node.log().filter(({ event }) => event === 'violation')).toEqual([]);
  }
};
