/** The contract's check of deadlines: a write that the nodes read after its client timed out has no effect. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { loadCluster } from '../../cluster/registry/cluster-config.js';
import { contextOf } from '../../cluster/registry/tool-context.js';
import { E } from '../../spec/prelude.js';
import { type ContractCluster, eventually } from './cluster.js';
import { DelayingNetwork } from './delaying-network.js';

const requestTimeoutMs = 1000;

/** Writes the check's key, and resolves to whether the store acknowledged that. */
type Write = (value: string) => Promise<boolean>;

/** Runs `scenario` with a new client of the store, once that client has written `in time`. */
const withClient = async (
  { subject, processes }: ContractCluster,
  scenario: (write: Write) => Promise<void>,
): Promise<void> => {
  const { store, configured } = subject;
  if (store === undefined) throw new Error('the test of deadlines needs a `store` among the tools of the system');
  const opened = await store.open(contextOf(await loadCluster(processes.configFile)), requestTimeoutMs);
  if (E.isLeft(opened)) throw new Error(opened.left);
  let lastError: unknown;
  const write: Write = async (value) => {
    const outcome = await opened.right.set(Buffer.from('deadline'), Buffer.from(value));
    if (E.isLeft(outcome)) lastError = outcome.left;
    return E.isRight(outcome);
  };
  try {
    await eventually('a write succeeds', () => write('in time')).catch((cause: unknown) => {
      throw new Error(`${configured} accepted no write: ${JSON.stringify(lastError)}`, { cause });
    });
    await scenario(write);
  } finally {
    await opened.right.close();
  }
};

const expectNoLateWrite = async (cluster: ContractCluster, cause: string): Promise<void> => {
  await cluster.expectIntact();
  const { value } = await cluster.run('client', 'get', 'deadline');
  expect(value, `the value after a timeout caused by ${cause}`).toBe('in time');
};

/** The request waits in the network until its client has given up, and then reaches a healthy cluster. */
const delayedRequest = (cluster: ContractCluster): Promise<void> => {
  const network = new DelayingNetwork();
  return withClient(cluster, async (write) => {
    // A user's client may use TCP or an older socket. Only a pause can delay its requests.
    if (!network.isUsed) return;
    network.hold();
    expect(await write('too late'), 'a write was acknowledged before it was delivered').toBe(false);
    network.release();
    await expectNoLateWrite(cluster, 'a delayed request');
  }).finally(() => network.release());
};

/** The request waits in the socket of a paused node until its client has given up. */
const pausedNodes = (cluster: ContractCluster): Promise<void> =>
  withClient(cluster, async (write) => {
    for (const node of cluster.running) node.pause();
    try {
      await sleep(100);
      expect(await write('too late'), 'a paused cluster acknowledged a write').toBe(false);
    } finally {
      for (const node of cluster.running) node.resume();
    }
    await expectNoLateWrite(cluster, 'paused nodes');
  });

/**
 * Runs both scenarios. The pause alone can pass a store without deadlines: it outlasts the election timeout, and a
 * leader that is deposed when it resumes drops the request.
 */
export const deadlines = async (cluster: ContractCluster): Promise<void> => {
  await delayedRequest(cluster);
  await pausedNodes(cluster);
};
