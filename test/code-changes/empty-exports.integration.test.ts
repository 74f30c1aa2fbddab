/** Up to release 0.5.0, the judge's copy got no exports from a library whose entry re-exports another file. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/index.js';
import { isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const counterOn = async (system: string, head = '') => {
  mkdirSync(join(bench.folder, 'node_modules/step'), { recursive: true });
  bench.file('node_modules/step/index.js', "'use strict'; module.exports = require('./node.js');");
  bench.file('node_modules/step/node.js', "'use strict'; exports.size = () => 10;");
  const module = bench.file(
    'counter.mjs',
    `import { S, service } from 'ironkeel'; import step from 'step'; ${head}
export default service({ name: 'steps', init: 0, requests: {
  add: { returns: S.nat, apply: (n) => [n + 1, n + 1] },
  jump: { returns: S.nat, apply: (n) => [n + step.size(), n + step.size()] } } });`,
  );
  const config = await bench.cluster(1, `system: ${system}\napplication: ${module}\n`);
  const place = (name: string) => ['--config', config, '--node', 'a', '--data-dir', join(bench.folder, name)];
  const serve = async (name: string, options = {}, ...flags: string[]) => {
    const node = bench.startWith(options, ['serve', ...place(name), '--trace-dir', bench.folder, ...flags]);
    await node.printed('"event":"ready"');
    const kill = () => node.child.kill('SIGKILL') && node.ended;
    return { node, kill };
  };
  const ask = async (request: string): Promise<string> => {
    const { stdout, stderr } = await bench.run('client', '--config', config, '--timeout=60000', request);
    return `${stdout}${stderr}`.trim();
  };
  return { config, place, serve, ask };
};

it.runIf(isCampaign)('a cluster of this release never has such a copy, even after a restore', async () => {
  const { config, place, serve, ask } = await counterOn('ironrsm');
  const first = await serve('data');
  expect(await ask('jump')).toBe('10');
  await first.kill();
  const snapshot = join(bench.folder, 'a.snapshot');
  expect(await bench.run('snapshot', 'save', ...place('data').slice(-2), snapshot)).toMatchObject({ code: 0 });
  writeFileSync(config, readFileSync(config, 'utf8').replace(/^cluster: .*/m, 'cluster: restored'));
  expect(await bench.run('snapshot', 'restore', ...place('restored'), snapshot)).toMatchObject({ code: 0 });
  // The request arrives before the cluster's first switch of builds.
  const client = await connect(config, { timeoutMs: 60_000 });
  onTestFinished(() => client.close());
  const [restored, sum] = await Promise.all([serve('restored'), client.call('jump')]);
  expect(sum).toBe(20);
  expect((await restored.kill()).stderr).not.toMatch(/"event":"violation"|"event":"runtimeWarning"/);
});

it.runIf(isCampaign)('a service that calls such a library while it loads starts under a held version', async () => {
  const { serve, ask } = await counterOn('ironrsm', 'step.size();');
  await serve('data', {}, '--hold-version', '5');
  expect(await ask('jump')).toBe('10');
});
