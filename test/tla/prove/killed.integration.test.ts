/** A busy solver does not outlive the prover. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { directoryWith } from '../specs.js';
import { textOf } from './claims.js';

const program = fileURLToPath(new URL('../../../bin/ironkeel.js', import.meta.url));

it.each(['SIGKILL', 'SIGTERM'] as const)('a solver behind a wrapper script ends when prove gets %s', async (signal) => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  // After the first query, the solver ignores its input and lives as long as its connection to this test.
  const cwd = directoryWith({
    'M.tla': textOf(['', '', 'x = 0', "x' = x + 1", '']),
    'busy.cjs': `require('node:net').connect(${(server.address() as AddressInfo).port}, '127.0.0.1').resume();`,
    z3: `#!/bin/sh\nread -r line\n"${process.execPath}" busy.cjs\nexit 1\n`,
  });
  chmodSync(join(cwd, 'z3'), 0o755);
  const args = [program, 'prove', 'M.tla', '--invariant', 'x \\in Nat', '--solver', './z3'];
  const prover = spawn(process.execPath, args, { cwd, stdio: 'ignore' });
  onTestFinished(() => void prover.kill('SIGKILL'));
  const [solver] = (await once(server, 'connection')) as [Socket];
  onTestFinished(() => void solver.destroy());
  prover.kill(signal);
  await expect(once(solver.resume(), 'end')).resolves.toEqual([]);
});
