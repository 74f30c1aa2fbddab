/** Nodes and clients on the socket that other machines than 64-bit Linux have (docs/adr/0026-a-direct-socket.md). */
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';

it("processes answer over Node's own socket, in chunks too", () => {
  const load = ['--op', 'set', '--clients', '4', '--value-bytes', '20000', '--records', '10', '--seconds', '2'];
  const env = { ...process.env, IRONKEEL_SOCKET: 'node' };
  const words = ['bin/ironkeel.js', 'bench', 'rsm', ...load, '--json'];
  const { status, stdout } = spawnSync(process.execPath, words, { env, encoding: 'utf8' });
  expect(status).toBe(0);
  const told = JSON.parse(stdout.trim().split('\n').at(-1) ?? '');
  expect(told).toMatchObject({ errors: 0, violations: 0 });
  expect(told.requests).toBeGreaterThan(0);
});
