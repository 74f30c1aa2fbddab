/** A new cluster whose nodes run different releases. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { earlierBuild, lastRelease, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { packageVersion } from '../../src/platform/package-root.js';
import { Bench, type RunOptions } from '../cli/command-line.js';
import { StoreNode } from '../cluster/store-node.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const clusterOfTwo = async (): Promise<(id: string, options?: RunOptions) => StoreNode> => {
  const nodes = (await bench.ports(2)).map((port, i) => ({ id: 'ab'[i], address: `127.0.0.1:${port}` }));
  bench.file('store.yaml', JSON.stringify({ cluster: 'store', system: 'raft', application: 'kv', nodes }));
  return (id, options = {}) => new StoreNode(bench, 'store', id, [], options);
};

it.skipIf(whyNoBuild(lastRelease) !== undefined)('starts at the version of the last release', async () => {
  const start = await clusterOfTwo();
  const nodes = [start('a'), start('b', { program: earlierBuild(lastRelease).bin })];
  for (const node of nodes) await (await node.serving()).process.printed('"event":"versionActive","version":9');
  for (const [i, node] of nodes.entries()) expect(await node.ask('INCR', 'n')).toBe(`:${i + 1}`);
  for (const { process } of nodes) expect(process.stderr).not.toContain('peerOutdated');
});

it('waits for the upgrade of a node that is too old, and names both releases', async () => {
  const start = await clusterOfTwo();
  const asOld = bench.file(
    'old.cjs',
    `const { stringify } = JSON;
    JSON.stringify = (...args) => stringify(...args)?.replace(/"release":"[^"]*"/, '"release":"0.8.0"');`,
  );
  const [a, old] = [start('a'), start('b', { execArgv: ['--require', asOld] })];
  await a.process.printed(`node b is ignored: it runs release 0.8.0, and this node runs ${packageVersion()}`);
  await a.process.printed('"event":"waiting"');
  await old.kill();
  expect(a.process.stderr).not.toContain('"event":"ready"');
  const b = await start('b').serving();
  expect(await b.ask('INCR', 'n')).toBe(':1');
});
