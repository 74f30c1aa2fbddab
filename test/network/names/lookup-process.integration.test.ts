/** Lookups in a child process. */
import { spawnSync } from 'node:child_process';
import { expect, it, onTestFinished } from 'vitest';
import { LookupProcess } from '../../../src/network/names/lookup-process.js';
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
