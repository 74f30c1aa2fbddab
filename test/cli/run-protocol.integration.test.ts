/** Nodes that run their protocol by itself, as processes on UDP, and without host code. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Bench, lastJson } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** Tells on stderr of each module of a system that is loaded. */
const tellModules = `data:text/javascript,${encodeURIComponent(`
  import { register } from 'node:module';
  register('data:text/javascript,' + encodeURIComponent(\`
    import { writeSync } from 'node:fs';
    export const load = (url, context, next) => {
      if (url.includes('/dist/systems/')) writeSync(2, JSON.stringify({ event: 'loaded', url }) + '\\\\n');
      return next(url, context);
    };
  \`));
`)}`;

const systems = [
  ['lock', 3, 'system: lock\n', undefined],
  ['ironrsm', 3, 'system: ironrsm\napplication: counter\n', 'increment'],
  ['ironkv', 3, 'system: ironkv\n', 'incr'],
  ['primary-backup', 2, 'system: primary-backup\n', 'increment'],
] as const;

describe('nodes that run their protocol by itself', () => {
  it.each(systems)('of %s serve, and load no host code', async (_, count, extra, operation) => {
    const config = await bench.cluster(count, extra);
    const ids = ['a', 'b', 'c'].slice(0, count);
    const flags = ['--in-memory', '--run', 'protocol', '--trace-dir', bench.folder];
    const nodes = ids.map((id) =>
      bench.startWith({ execArgv: ['--import', tellModules] }, ['serve', '--config', config, '--node', id, ...flags]),
    );
    await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
    for (const expected of operation === undefined ? [] : [1, 2, 3]) {
      const words = operation === 'incr' ? ['incr', 'x'] : [operation as string];
      const { code, stdout } = await bench.run('client', '--config', config, '--json', ...words);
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
});
