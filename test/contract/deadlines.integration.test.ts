/** Each scenario of the deadline check passes a store with deadlines, and fails if its client gives up too early. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { loadCluster } from '../../src/cluster/registry/cluster-config.js';
import { contextOf } from '../../src/cluster/registry/tool-context.js';
import type { StoreTool } from '../../src/define/tools/store.js';
import { E } from '../../src/spec/prelude.js';
import { ContractCluster, patienceMs } from '../../src/vitest/contract/cluster.js';
import { deadlines } from '../../src/vitest/contract/deadlines.js';
import { subjectOf } from '../../src/vitest/contract/subject.js';

let cluster: ContractCluster;
let open: StoreTool['open'];
beforeAll(async () => {
  // A single host has no elections, so it cannot drop the late write by chance.
  cluster = await ContractCluster.start(await subjectOf('ironkv', { nodes: 1 }));
  await cluster.expectIntact();
  open = cluster.subject.store.open.bind(cluster.subject.store);
});
afterAll(() => cluster.stop());

/** Opens a client that reports a timeout long before the deadline that it sends. It ignores the check's context. */
const hastyClient = async () => {
  const { right: client } = await open(contextOf(await loadCluster(cluster.processes.configFile)), 2 * patienceMs);
  return E.right({
    set: (key, value) => Promise.race([client.set(key, value), sleep(1000, E.left({ tag: 'Timeout' }))]),
    close: () => client.close(),
  });
};

/** Replaces the check's own clients. Commands, which wait for `patienceMs`, keep the real one. */
const useClients = (openClient) => {
  const spy = vi
    .spyOn(cluster.subject.store, 'open')
    .mockImplementation((context, timeoutMs) => (timeoutMs < patienceMs ? openClient() : open(context, timeoutMs)));
  onTestFinished(() => spy.mockRestore());
};

it('passes a store with deadlines', () => expect(deadlines(cluster)).resolves.toBeUndefined());

it('fails if a request that the network delayed takes effect after its timeout', async () => {
  useClients(hastyClient);
  await expect(deadlines(cluster)).rejects.toThrow("a delayed request: expected 'too late' to be 'in time'");
});

it("fails after the pause if the network cannot delay the client's socket", async () => {
  const openedEarlier = [await hastyClient(), await hastyClient()];
  useClients(async () => openedEarlier.pop());
  await expect(deadlines(cluster)).rejects.toThrow("paused nodes: expected 'too late' to be 'in time'");
});
