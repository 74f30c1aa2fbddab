/** A user's system with `recovery` passes the contract, which includes a node that lost its data directory. */
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { contractSuite } from '../../src/vitest/index.js';

await contractSuite(fileURLToPath(new URL('../../examples/watermark.ts', import.meta.url)), {
  workload: async ({ client, round }) => {
    expect(await client('get')).toBe(round);
    await client('raise', String(round + 1));
  },
});
