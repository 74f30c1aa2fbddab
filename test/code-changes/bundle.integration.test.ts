/** The template `replicated` runs as one bundled file, and changes a setting through the log. */
import { execSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Bench } from '../cli/command-line.js';
import { serviceCluster } from '../service/releases.js';

it("the template's bundle keeps its setting across a crash", async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const words = ['new', 'bank', '--from', bench.file('ironkeel.tgz', '')];
  expect(await bench.startWith({ cwd: bench.folder }, words).ended).toMatchObject({ code: 0 });
  const cwd = join(bench.folder, 'bank');
  const { scripts, devDependencies } = JSON.parse(readFileSync(join(cwd, 'package.json'), 'utf8'));
  expect(devDependencies).toHaveProperty(scripts.bundle.split(' ')[0]);
  const PATH = resolve('node_modules/.bin') + delimiter + process.env.PATH;
  execSync(scripts.bundle, { cwd, env: { ...process.env, PATH } });
  const bundle = join(cwd, 'dist/service.mjs');
  const cluster = await serviceCluster(bench, 'ironrsm', 'bank', 'a');
  const call = async (...request: string[]) => {
    const { stdout, stderr } = await bench.run('client', '--config', cluster.config(bundle), ...request);
    return stdout + stderr;
  };
  await cluster.serve('a', bundle);
  expect([await call('deposit', 'ann', '100'), await call('limit', '50')]).toEqual(['100\n', 'ok\n']);
  await cluster.restart('a', bundle);
  expect(await call('withdraw', 'ann', '60')).toContain('the limit is 50');
  await cluster.stop('a');
});
