/** An installer gives a service the same copies of libraries as Ironkeel, which a linked checkout never does. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Bench } from '../cli/command-line.js';
import { packed } from '../package/packed.js';
import { serviceCluster } from '../service/releases.js';
import { unpack } from './recorded.js';

const text = (step: number): string => `import { appendFileSync } from 'node:fs';
import { Option } from 'commander';
import { S, service } from 'ironkeel';
import YAML from 'yaml';
const settings = { ...process.env };
const scale = 1 + Object.values(settings).filter((value) => value === 'double').length;
export default service({ name: 'flags', init: 0, requests: {
  scale: { returns: S.nat, read: () => scale }, bump: { returns: S.text(40), apply: (sum) => {
  appendFileSync(new URL('./bumps.log', import.meta.url), '.');
  const next = sum + scale * ${step};
  return [next, YAML.stringify({ [new Option('--sum').name()]: next }).trim()];
} } } });`;

it('deploys an edit of a service that shares libraries, copies the environment and writes beside its module', async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const home = `${bench.folder}/node_modules/ironkeel`;
  mkdirSync(home, { recursive: true });
  execFileSync('tar', ['-xzf', (await packed()).path, '-C', home, '--strip-components=1']);
  symlinkSync(resolve('node_modules'), `${home}/node_modules`);
  for (const name of ['yaml', 'commander']) symlinkSync(resolve('node_modules', name), `${dirname(home)}/${name}`);
  const [old, next] = [1, 10].map((step) => {
    unpack(`${bench.folder}/release-${step}`, { 'service.mjs': text(step) });
    return `${bench.folder}/release-${step}/service.mjs`;
  });
  const run = { program: `${home}/bin/ironkeel.js`, env: { MODE: 'single' } };
  const cluster = await serviceCluster(bench, 'ironrsm', 'test', 'ab', run);
  const bump = async () =>
    (await bench.startWith(run, ['client', '--config', cluster.config(next), '--timeout', '60000', 'bump']).ended)
      .stdout;
  await cluster.serve('ab', old);
  expect(await bump()).toContain('sum: 1');

  run.env = { MODE: 'double' };
  rmSync(dirname(old), { recursive: true });
  await cluster.restart('ab', next);
  expect(await bump()).toContain('sum: 21');
  await cluster.stop('ab');
});
