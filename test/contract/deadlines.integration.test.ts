/** Each scenario of the deadline check passes a store with deadlines, and fails if its client gives up too early. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { E } from '../../src/spec/prelude.js';
import { ContractCluster, patienceMs } from '../../src/vitest/contract/cluster.js';
import { deadlines, delayedRequest, pausedNodes } from '../../src/vitest/contract/deadlines.js';
import { subjectOf } from '../../src/vitest/contract/subject.js';

let cluster: ContractCluster;
beforeAll(async () => {
  // A single host has no elections, so it cannot drop the late write by chance.
  cluster = await ContractCluster.start(await subjectOf('ironkv', { nodes: 1 }));
  await cluster.expectIntact();
});
afterAll(() => cluster.stop());

/** Runs `check` with clients that report a timeout long before the deadline that they send. */
const withHastyClients = async (check, { ignoresDgram = false } = {}) => {
  const { store } = cluster.subject;
  const open = store.open.bind(store);
  const spy = vi.spyOn(store, 'open').mockImplementation(async (context, timeoutMs) => {
    const socket = { ...context.socket, ...(ignoresDgram && { dgram: undefined }) };
    const { right: client } = await open({ ...context, socket }, 2 * patienceMs);
    return E.right({
      get: (key) => client.get(key),
      set: (key, value) => Promise.race([client.set(key, value), sleep(timeoutMs, E.left({ tag: 'Timeout' }))]),
      close: () => client.close(),
    });
  });
  try {
    await check(cluster);
  } finally {
    spy.mockRestore();
  }
};

it('passes a store with deadlines', () => expect(deadlines(cluster)).resolves.toBeUndefined());

it.each([
  ['a delayed request', delayedRequest],
  ['paused nodes', pausedNodes],
])('fails if a write takes effect after a timeout caused by %s', async (cause, scenario) => {
  await expect(withHastyClients(scenario)).rejects.toThrow(`${cause}: expected 'too late' to be 'in time'`);
});

it('relies on the pause for a store that opens its own sockets', async () => {
  await expect(withHastyClients(deadlines, { ignoresDgram: true })).rejects.toThrow(
    "paused nodes: expected 'too late'",
  );
});
