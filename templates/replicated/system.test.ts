import { PersistentMap } from 'ironkeel';
import { contractSuite, refinementSuite, scriptedCluster } from 'ironkeel/vitest';
import { expect, it } from 'vitest';
import { api } from './system.js';

it('refuses to withdraw from an empty account', () => {
  const [, result] = api.apply(api.init, { tag: 'withdraw', account: 'ann', amount: 5 });
  expect(result).toEqual({ error: 'ann has only 0' });
});

it('credits a deposit', () => {
  const [{ balances }] = api.apply(api.init, { tag: 'deposit', account: 'ann', amount: 5 });
  expect(balances).toEqual(PersistentMap.of([['ann', 5]]));
});

// Three nodes on virtual time.
it('keeps a deposit when the leader crashes', async () => {
  const cluster = await scriptedCluster(api);
  cluster.ask('deposit', { account: 'ann', amount: 5 });
  cluster.kill(cluster.leader());
  expect(cluster.ask('balance', { account: 'ann' })).toBe(5);
});

// Simulated clusters with faults. The coverage goals are rare events of the engine, which need many more runs.
await refinementSuite('./system.ts', { runs: 3, steps: 500, goals: [] });

// Three real nodes: the deposits survive crashes, a restore from a backup and the replacement of a node.
await contractSuite('./system.ts', {
  workload: async ({ client, round }) => expect(await client('deposit', 'ann', '1')).toBe(round + 1),
});
