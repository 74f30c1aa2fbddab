/** Flags from `IRONKEEL_*` variables, and `serve --log-level`. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { environmentValue } from '../../src/cli/environment-flags.js';
import { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { issue } from '../redis/certificates.js';
import { Bench, lastJson, logLines } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await bench.clean();
});

const set = (variables: Readonly<Record<string, string>>): void => {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(`IRONKEEL_${name}`, value);
};

it('runs a node and its clients from the environment alone, and a flag wins over its variable', async () => {
  const CONFIG = await bench.cluster(1, 'system: ironkv\n');
  set({ CONFIG, NODE: 'a', IN_MEMORY: 'true', JOIN: 'false', LOG_LEVEL: 'warn', RESP: '' });
  set({ TRACE_DIR: bench.folder, TIMEOUT: '60000', JSON: '1' });
  const node = bench.start('serve');
  expect(lastJson((await bench.run('client', 'incr', 'n')).stdout)).toMatchObject({ ok: true, value: 1 });
  set({ TIMEOUT: 'soon' });
  expect(await bench.run('client', '--timeout', '60000', 'incr', 'n')).toMatchObject({ code: 0 });
  node.child.kill('SIGTERM');
  expect(await node.ended).toMatchObject({ code: 0, stderr: '' });
});

it('logs warnings at --log-level warn', async () => {
  const config = await bench.cluster(1, 'system: ironkv\n');
  const expired = issue('gateway', undefined, -1);
  const tls = ['--resp-cert', bench.file('cert.pem', expired.cert), '--resp-key', bench.file('key.pem', expired.key)];
  const node = bench.startNode(config, 'a', '--log-level', 'warn', '--resp', '0', ...tls);
  await node.printed('\n');
  expect(logLines(node.stderr)).toMatchObject([{ level: 'warn', event: 'tls', node: 'a' }]);
});

it.each([
  [['status'], { TIMEOUT: 'soon' }, /not "soon"\.\nironkeel: --timeout was set by IRONKEEL_TIMEOUT\.\n$/],
  [['status'], { JSON: 'maybe' }, /^ironkeel: IRONKEEL_JSON takes true or false, not "maybe"\.\n$/],
  [['serve', '--node', 'a'], { LOG_LEVEL: 'debug' }, /takes info, warn or error.*\n.*set by IRONKEEL_LOG_LEVEL/],
  [['serve', '--node', 'a', '--in-memory'], { DATA_DIR: 'x' }, /combined.*\n.*--data-dir was set by IRONKEEL_DATA_DIR/],
  [['rebalance'], { PERIODS: 'x' }, /--periods was set by IRONKEEL_PERIODS/],
  [['status'], { ENV_FLAGS: 'off' }, /required option '--config/],
])('names the cause when %j fails with %j', async (args, variables, message) => {
  set({ CONFIG: await bench.cluster(1, 'system: ironkv\n'), ...variables });
  expect(await bench.run(...args)).toMatchObject({ code: 2, stderr: expect.stringMatching(message) });
});

it('leaves alone the variables that mean something else, and flags that must be typed', () => {
  set({ SEED: '1', PLANT: 'x', SOCKET: 'node', FORGET: 'true', PORT: 'tcp://10.0.0.1:7000', NODE: 'a' });
  const flags = ['--seed', '--plant', '--socket', '--forget', '--port', '--node'];
  expect(flags.flatMap((flag) => environmentValue(flag) ?? [])).toEqual(['a']);
});

it('does not reach the commands that test a system', async () => {
  set({ CONFIG: 'none.yaml', JSON: 'maybe' });
  expect(await bench.run('explore', 'two-phase-commit', '--size', '1')).toMatchObject({ code: 0 });
});

it('does not reach the nodes that the demo, benchmarks and tests start', async () => {
  const [DATA_DIR, JOURNAL] = [join(bench.folder, 'data'), join(bench.folder, 'journal')];
  set({ DATA_DIR, JOURNAL, KEY: 'none.key' });
  const cluster = await ProcessCluster.start({ name: 'test', system: 'ironkv', nodes: 1, check: 'inline' });
  onTestFinished(async () => {
    await cluster.stop();
  });
  expect([existsSync(DATA_DIR), existsSync(JOURNAL)]).toEqual([false, false]);
});
