/** A short command spends most of its time loading modules, so it must not load those of other commands. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Bench } from './command-line.js';
import { logModules } from './log-modules.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const run = (...args: readonly string[]) =>
  bench.startWith({ execArgv: ['--import', logModules('/dist/')] }, args).ended;

it('prints the version without loading a command or a system', async () => {
  const [long, short] = [await run('--version'), await run('-V')];
  expect(long).toMatchObject({ code: 0, stdout: expect.stringMatching(/^\d+\.\d+\.\d+\n$/), stderr: '' });
  expect(short).toMatchObject({ code: 0, stdout: long.stdout });
  expect(short.stderr).not.toMatch(/\/dist\/systems\/|\/commands\/client\.js/);
});

it('sends a request without loading the code of nodes, monitors or checkers', async () => {
  const { stderr } = await run('client', '--config', await bench.cluster(1), '--timeout', '1', 'get', 'key');
  expect(stderr).toContain('/dist/src/replication/client/client.js');
  expect(stderr).not.toMatch(
    /\/dist\/src\/(node\/(storage|bootstrap)|redis|network\/ports|checks\/explorer)\/|cluster-monitor\.js/,
  );
});
