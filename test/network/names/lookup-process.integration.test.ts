/** Lookups in a child process. */
import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { LookupProcess } from '../../../src/network/names/lookup-process.js';
import { nodeExecutable } from '../../../src/network/node-executable.js';
import { Bench } from '../../cli/command-line.js';

it.each([process.execPath, '/no/such/program'])('resolves a name if its child is %s', async (executable) => {
  expect(await new LookupProcess(executable).lookUp('localhost')).toContain('127.0.0.1');
});

it('never starts a program that is packaged as one executable', async () => {
  const [bench, { execPath }] = [new Bench(), process];
  onTestFinished(() => {
    process.execPath = execPath;
    return bench.clean();
  });
  const program = bench.file('program', '#!/bin/sh\ntouch "$0.started"\n');
  chmodSync(program, 0o755);
  process.execPath = program;
  expect(await new LookupProcess().lookUp('localhost')).toContain('127.0.0.1');
  expect(String(spawnSync(nodeExecutable(), ['--print', '6 * 7']).stdout)).toContain('42');
  expect(existsSync(`${program}.started`)).toBe(false);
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
