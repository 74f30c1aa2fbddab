/** Release 0.8.0 wrote checkpoints with long keys that it could not read, and then set them aside on every replica. */
import { expect, it, onTestFinished } from 'vitest';
import { earlierBuild, releases, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { campaignOnly } from '../campaign-size.js';
import { Bench, type RunOptions } from '../cli/command-line.js';
import { end } from '../cluster/durable-clusters.js';

const seen = `import { PersistentMap, S, service } from 'ironkeel';
export default service({ name: 'seen', init: PersistentMap.empty(), requests: {
  add: { args: { text: S.text(100_000) }, apply: (seen, { text }) => [seen.set(text, 1), 'ok'] },
  size: { returns: S.nat, read: (seen) => seen.size },
} });`;

it.skipIf(whyNoBuild(releases['0.8.0']) !== undefined).each(['ironrsm', ...campaignOnly('raft')])(
  'a cluster of %s takes back the intact files that 0.8.0 set aside',
  async (system) => {
    const bench = new Bench();
    onTestFinished(() => bench.clean());
    const config = await bench.cluster(3, `system: ${system}\napplication: ${bench.file('seen.mjs', seen)}\n`);
    const serve = async (options: RunOptions, event: string) => {
      const places = (id: string) => ['--node', id, '--data-dir', `${bench.folder}/${id}`, '--trace-dir', bench.folder];
      const nodes = [...'abc'].map((id) => bench.startWith(options, ['serve', '--config', config, ...places(id)]));
      for (const node of nodes) await node.printed(`"event":"${event}"`);
      return nodes;
    };
    const ask = async (...words: string[]) =>
      (await bench.run('client', '--config', config, '--timeout=60000', ...words)).stdout.trim();
    const old = { program: earlierBuild(releases['0.8.0']).bin };

    const first = await serve(old, 'versionActive');
    expect(await ask('add', '\ufeff'.padEnd(20_000, 'x'))).toBe('ok');
    expect(await ask('add', 'short')).toBe('ok');
    await end(first, 'SIGTERM');
    await end(await serve(old, 'returning'), 'SIGKILL');

    const upgraded = await serve({}, 'ready');
    expect(await ask('size')).toBe('2');
    expect(upgraded.map(({ stderr }) => stderr.includes('"event":"storageTakenBack"'))).toEqual([true, true, true]);
  },
);
