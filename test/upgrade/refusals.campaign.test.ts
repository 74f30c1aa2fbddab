/** Real builds of earlier releases where they do not fit: as a peer that is too old, and on a newer data directory. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { earlierBuild, releases, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { packageVersion } from '../../src/platform/package-root.js';
import { Bench, type RunOptions } from '../cli/command-line.js';
import { StoreNode } from '../cluster/store-node.js';
import { serviceCluster } from '../service/releases.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const withHistory = it.skipIf(whyNoBuild(releases['0.8.0']) !== undefined);

withHistory('a node ignores a peer of 0.8.0, and logs that it must be upgraded', async () => {
  const nodes = (await bench.ports(2)).map((port, i) => ({ id: 'ab'[i], address: `127.0.0.1:${port}` }));
  const config = bench.file(
    'store.yaml',
    JSON.stringify({ cluster: 'store', system: 'raft', application: 'kv', nodes }),
  );
  const start = (id: string, options: RunOptions = {}) => new StoreNode(bench, 'store', id, [], options);
  const old = { program: earlierBuild(releases['0.8.0']).bin };
  const [oldA, oldB] = await Promise.all([start('a', old).serving(), start('b', old).serving()]);
  expect(await oldA.ask('INCR', 'n')).toBe(':1');

  await oldA.kill();
  const a = start('a');
  await a.process.printed(
    `node b is ignored: it runs release 0.8.0, and this node runs ${packageVersion()}, which needs peers of 0.9.0 or later; upgrade that node`,
  );
  // A write needs both nodes, so it would succeed if the old one counted.
  expect((await bench.run('client', '--config', config, '--timeout=5000', 'set', 'other', 'x')).code).toBe(4);

  await oldB.kill();
  await Promise.all([start('b').serving(), a.serving()]);
  expect(await a.ask('INCR', 'n')).toBe(':2');
});

const tally = `import { S, service } from 'ironkeel';
export default service({ name: 'tally', init: 0, requests: { add: { returns: S.nat, apply: (n) => [n + 1, n + 1] } } });`;

const contentsOf = (directory: string): ReadonlyMap<string, Buffer | undefined> =>
  new Map(
    readdirSync(directory, { recursive: true, withFileTypes: true }).map((entry) => {
      const path = join(entry.parentPath, entry.name);
      return [path, entry.isFile() ? readFileSync(path) : undefined];
    }),
  );

withHistory(
  "0.9.0 refuses a service's data directory after the switch to version 10, and changes no file",
  async () => {
    const module = bench.file('tally.mjs', tally);
    const old = earlierBuild(releases['0.9.0']).bin;
    const run: { program: RunOptions['program'] } = { program: old };
    const cluster = await serviceCluster(bench, 'ironrsm', 'test', 'a', run);
    const add = async (): Promise<number> =>
      Number((await bench.run('client', '--config', cluster.config(module), '--timeout=60000', 'add')).stdout);
    await cluster.serve('a', module);
    let count = await add();
    await cluster.stop('a', 'SIGTERM');

    for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
      run.program = undefined;
      await cluster.serve('a', module);
      await cluster.nodes.a.printed('"event":"versionActive","version":10');
      expect(await add()).toBe(++count);
      await cluster.stop('a', signal);

      const before = contentsOf(cluster.data('a'));
      run.program = old;
      const { code, stderr } = await cluster.start('a', module).ended;
      expect(stderr).toContain(
        'has moved to version 10 of the ironrsm protocol, and this build supports versions up to 9: use a newer build',
      );
      expect(code).toBe(2);
      expect(contentsOf(cluster.data('a'))).toEqual(before);
    }
  },
);
