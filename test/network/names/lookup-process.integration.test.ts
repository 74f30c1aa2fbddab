/** Lookups in a child process. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { LookupProcess } from '../../../src/network/names/lookup-process.js';
import { packageRoot } from '../../../src/platform/package-root.js';
import { isCampaign } from '../../campaign-size.js';
import { Bench } from '../../cli/command-line.js';

it.each([process.execPath, '/no/such/program'])('resolves a name if its child is %s', async (executable) => {
  expect(await new LookupProcess(executable).lookUp('localhost')).toContain('127.0.0.1');
});

const canPreload = process.platform === 'linux' && spawnSync('cc', ['--version']).status === 0;

it.runIf(canPreload)('a client exits although a lookup never ends (cc)', async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const source = bench.file('hang.c', '#include <unistd.h>\nint getaddrinfo() { for (;;) pause(); }\n');
  expect(spawnSync('cc', ['-shared', '-fPIC', '-o', `${source}.so`, source]).status).toBe(0);
  const nodes = `nodes: [{ id: a, address: "localhost:${(await bench.ports(1))[0]}" }]`;
  const config = bench.file('cluster.yaml', `cluster: c\nsystem: ironrsm\napplication: kv\n${nodes}\n`);
  const words = ['client', '--config', config, '--timeout', '200', 'get', 'k'];
  expect(await bench.startWith({ env: { LD_PRELOAD: `${source}.so` } }, words).ended).toMatchObject({ code: 4 });
});

it.runIf(isCampaign && process.platform === 'linux')('a single executable does not run itself for a lookup', () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const [output, mark] = ['program', 'ran-again'].map((name) => join(bench.folder, name));
  // A second run leaves a mark and exits, so that a failure does not start processes without end.
  const main = bench.file(
    'main.cjs',
    `if (process.env.IS_CHILD) process.exit(require('node:fs').writeFileSync(${JSON.stringify(mark)}, ''));
    process.env.IS_CHILD = 'true';
    const load = require('node:module').createRequire(${JSON.stringify(join(packageRoot, 'package.json'))});
    const { LookupProcess } = load('./dist/src/network/names/lookup-process.js');
    const alive = setInterval(() => {}, 1000);
    new LookupProcess().lookUp('localhost').then(console.log).finally(() => clearInterval(alive));`,
  );
  const config = bench.file('sea.json', JSON.stringify({ main, output }));
  expect(spawnSync(process.execPath, ['--build-sea', config]).status).toBe(0);
  expect(spawnSync(output, { encoding: 'utf8' }).stdout).toContain('127.0.0.1');
  expect(existsSync(mark)).toBe(false);
});
