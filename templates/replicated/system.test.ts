import { contractSuite, refinementSuite } from 'ironkeel/vitest';
import { expect, it } from 'vitest';
import { api, system } from './system.js';

it('refuses to withdraw from an empty account', () => {
  const [, result] = api.apply(api.init, { tag: 'withdraw', account: 'ann', amount: 5 });
  expect(result).toEqual({ error: 'ann has only 0' });
});

// Simulated clusters with faults. The coverage goals are rare events of Raft itself, which need many more runs.
await refinementSuite(system, { runs: 3, steps: 500, goals: [] });

// Three real nodes: the deposits survive crashes, and the journals pass an audit.
await contractSuite('./system.ts', {
  workload: async ({ client, round }) => expect(await client('deposit', 'ann', '1')).toBe(round + 1),
});
