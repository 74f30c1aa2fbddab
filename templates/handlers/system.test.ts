import { contractSuite, refinementSuite } from 'ironkeel/vitest';
import { expect } from 'vitest';
import { system } from './system.js';

// Simulated clusters with faults: the invariants, the linearizability of the replies, and progress.
await refinementSuite(system, { runs: 10, steps: 500 });

// Three real nodes: the last write survives a crash of all of them, and their journals pass an audit.
await contractSuite('./system.ts', {
  workload: async ({ client, round }) => {
    expect(await client('get', 'color')).toBe(round === 0 ? null : `red${round - 1}`);
    await client('put', 'color', `red${round}`);
  },
});
