/** An installer gives a service the same copies of libraries as Ironkeel, which a linked checkout never does. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Bench } from '../cli/command-line.js';
import { packed } from '../package/packed.js';
import { eventually, serviceCluster } from '../service/releases.js';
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
  const run = { program: `${home}/bin/ironkeel.js`, env: { POD_IP: '10.0.0.1', MODE: 'single' } };
  const cluster = await serviceCluster(bench, 'ironrsm', 'test', 'ab', run);
  const bump = async () =>
    (await bench.startWith(run, ['client', '--config', cluster.config(next), '--timeout', '60000', 'bump']).ended)
      .stdout;
  await cluster.serve('ab', old);
  expect(await bump()).toContain('sum: 1');
  expect(cluster.nodes.a.stderr).not.toContain('codeUnchecked');

  await cluster.stop('a', 'SIGTERM');
  run.env = { POD_IP: '10.0.0.2', MODE: 'double' };
  expect(await cluster.start('a', next).ended).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/copies the environment, in which .*MODE.* changed/),
  });
  run.env = { POD_IP: '10.0.0.3', MODE: 'single' };
  await cluster.stop('b', 'SIGTERM');
  rmSync(dirname(old), { recursive: true });
  // Only the stored copy of the first release can execute this request, because b does not have the edit yet.
  unpack(`${bench.folder}/again`, { 'service.mjs': text(1) });
  await Promise.all([cluster.serve('a', next), cluster.serve('b', `${bench.folder}/again/service.mjs`)]);
  expect(await bump()).toContain('sum: 2');
  await cluster.restart('b', next, 'SIGTERM');
  await eventually(() => expect(cluster.nodes.a.stderr).toContain('"event":"serviceVersion"'));
  expect(await bump()).toContain('sum: 12');
  await cluster.stop('ab');
});
