/** A small flood of hostile datagrams against processes; `npm run bench -- flood` has a large one. */
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';

// Node's socket mutes nobody, so that there the flood is read to its end.
test.each(['direct', 'node'])(
  '200,000 hostile datagrams cause no state change, crash or amplification (%s)',
  (socket) => {
    const env = { ...process.env, IRONKEEL_SOCKET: socket };
    const script = ['scripts/bench.mjs', 'flood', '--datagrams', '200000', '--seconds', '1'];
    const { status, stdout, stderr } = spawnSync(process.execPath, script, { env, encoding: 'utf8' });
    expect([status, stderr]).toEqual([0, '']);
    expect(stdout).toContain('nodes ended: 0; exit codes 0,0,0');
  },
);
