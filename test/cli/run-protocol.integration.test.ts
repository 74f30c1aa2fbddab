/** Nodes that run their protocol by itself, as processes on UDP, and without host code. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { campaignOnly } from '../campaign-size.js';
import { command, RawClient } from '../redis/raw-client.js';
import { Bench, lastJson, logLines } from './command-line.js';
import { logModules } from './log-modules.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

describe('nodes that run their protocol without host code', () => {
  it('serve, and load no host code', async () => {
    const config = await bench.cluster(3, 'system: ironrsm\napplication: counter\n');
    const ids = ['a', 'b', 'c'];
    const flags = ['--in-memory', '--run', 'protocol', '--trace-dir', bench.folder];
    const nodes = ids.map((id) =>
      bench.startWith({ execArgv: ['--import', logModules('/dist/systems/')] }, [
        'serve',
        '--config',
        config,
        '--node',
        id,
        ...flags,
      ]),
    );
    await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
    for (const expected of [1, 2, 3]) {
      const { code, stdout } = await bench.run('client', '--config', config, '--json', 'increment');
      expect({ code, value: lastJson(stdout).value }).toEqual({ code: 0, value: expected });
    }
    for (const { child } of nodes) child.kill('SIGTERM');
    for (const { ended } of nodes) {
      const { code, stderr } = await ended;
      expect(code).toBe(0);
      expect(stderr).toContain('protocol');
      expect(stderr).toMatch(/dist\/systems\/[\w-]+\/system\.js/);
      expect(stderr).not.toMatch(/dist\/systems\/[\w-]+\/host(\/|\.js)/);
    }
  });

  it.each(['system: ironrsm\napplication: kv\n', ...campaignOnly('system: ironkv\n')])(
    'serve Redis clients (%j)',
    async (system) => {
      const node = await bench.serve(await bench.cluster(1, system), 'a', '--run', 'protocol', '--resp', '0');
      const raw = new RawClient(logLines(node.stderr).find(({ event }) => event === 'ready')?.resp as number);
      try {
        await raw.says(command('SET', 'k', '41'), '+OK\r\n');
        await raw.says(command('INCR', 'k'), ':42\r\n');
        await raw.says(command('GET', 'k'), '$2\r\n42\r\n');
      } finally {
        raw.socket.destroy();
      }
    },
  );
});
