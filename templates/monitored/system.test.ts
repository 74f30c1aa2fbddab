import { contractSuite, refinementSuite } from 'ironkeel/vitest';
import { expect } from 'vitest';
import { system } from './system.js';

// Simulated clusters with faults. Every node runs the monitor, and the suite tests its link.
// These few runs keep the test short. "npm run check" and "npm run simulate" search further.
await refinementSuite(system, { runs: 2, steps: 200, scheduleRuns: 1 });

// Three real, monitored nodes: a booking survives a crash of all of them, and their journals pass an audit.
await contractSuite('./system.ts', {
  workload: async ({ client, round }) => {
    const ticket = await client('book', `${round + 1}`, 'first');
    expect(JSON.parse(String(ticket))).toEqual({ seat: round + 1, guest: 'first' });
    await expect(client('book', '1', 'second')).rejects.toThrow('unavailable');
  },
});
