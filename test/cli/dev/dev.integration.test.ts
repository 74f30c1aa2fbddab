/** `ironkeel dev` on real nodes. test/package/templates.campaign.test.ts runs it on every template. */
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { lastGoodNote } from '../../../src/cluster/registry/last-good-config.js';
import { isCampaign, sized } from '../../campaign-size.js';
import { Bench, type Ended } from '../command-line.js';
import { counterProject, Developer, patiently, stillAlive } from './developer.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const linesWith = (log: string, text: string): number => log.split('\n').filter((line) => line.includes(text)).length;

it('keeps the data across saves, broken code and SIGKILL, and resets it on a key', { timeout: 600_000 }, async () => {
  await counterProject(bench, sized(1, 3));
  const dev = Developer.start(bench);
  expect(linesWith(await dev.read('Ready in'), 'loading the counter')).toBe(1);
  expect([await dev.call('add'), await dev.call('add')]).toEqual(['1', '2']);
  expect(await dev.call('echo', 'throw')).toContain('as asked');
  const log = await dev.read('13 | ');
  expect(linesWith(log, 'log adding')).toBe(4);
  expect(log).toMatch(/at counter\.ts:13\n +13 \| if \(text === 'throw'\)/);

  for (let step = 2; step <= 21; step++) {
    bench.file('step.ts', `export const step: number = ${step};\nconsole.log('step ${step}');\n`);
    await sleep(step % 5 === 0 ? 150 : 10);
  }
  await dev.read('step 21');
  await dev.read('Reloaded in');
  expect(await dev.call('add')).toBe('23');
  expect(
    readFileSync(join(bench.folder, '.ironkeel/dev/test/logs/a.log'), 'utf8').match(/"event":"ready"/g),
  ).toHaveLength(1);
  // Each node, the build's process and a spare of each, and the reaper.
  await expect.poll(() => dev.descendants.length, patiently).toBe(2 * (sized(1, 3) + 1) + 1);

  dev.edit('counter.ts', 'export default', 'export const api =');
  expect(await dev.read('keeps serving')).toMatch(/is not an application.*Fix it, and save again/s);
  dev.press('r');
  await dev.read('A reset will not make the saved code run');
  dev.edit('counter.ts', 'export const api =', 'export default');
  await dev.read('Nothing was deleted');
  await dev.read('Reloaded in');

  dev.edit('step.ts', '= 21', '= ');
  expect(await dev.read('keeps serving')).toMatch(/Unexpected token \(step\.ts:1:\d+\)\.\n +1 \| export const step/);
  const restart = { cluster: 'test', action: 'restart', node: 'a' };
  expect(await dev.request('POST', 'action', restart)).toMatchObject({ ok: true });
  await expect.poll(() => dev.call('echo', 'up'), patiently).toBe('up');
  const config = join(bench.folder, 'cluster.yaml');
  expect((await bench.start('client', '--config', config, 'add').ended).stdout).toMatch(/^44$/m);
  const snapshot = readFileSync(lastGoodNote(config), 'utf8');

  dev.edit('counter.ts', '{ total: 0 }', '{ total: 0, more: 0 }');
  dev.edit('step.ts', '= ;', '= 100;');
  expect(await dev.read('Press r')).toMatch(/state\.more, which the stored data lacks.*upgrade: \{ from, migrate \}/s);
  dev.press('r');
  expect(await dev.read('Press y')).not.toContain('will not make');
  dev.press('n');
  await dev.read('Nothing was deleted');
  dev.press('y');
  expect(await dev.call('add')).toBe('65');
  await dev.reset();
  await dev.read('Reset in');
  expect(await dev.call('add')).toBe('100');

  expect(existsSync(lastGoodNote(config))).toBe(false);

  dev.edit('step.ts', "console.log('step 21');", "console.log('hanging'); for (;;);");
  await dev.read('hanging');
  const children = dev.descendants;
  dev.command.child.kill('SIGKILL');
  dev.edit('step.ts', 'for (;;);', '');
  // A command that is killed while the saved code is broken leaves its note.
  writeFileSync(lastGoodNote(config), snapshot);
  const next = Developer.start(bench);
  await next.read('with the earlier data');
  expect(existsSync(lastGoodNote(config))).toBe(false);
  await expect.poll(() => stillAlive(children), patiently).toEqual([]);
  expect(existsSync(snapshot.replace(/(ironkeel-dev-\w+).*/, '$1'))).toBe(false);
  expect(await next.call('add')).toBe('200');

  const second = await Developer.start(bench).command.ended;
  expect(second).toMatchObject({ code: 2, stderr: expect.stringContaining('Another ironkeel dev') });
  const last = next.descendants;
  next.press('q');
  expect(await next.command.ended).toMatchObject({ code: 0, stderr: '' });
  expect(stillAlive(last)).toEqual([]);
});

it.runIf(isCampaign)('runs a module without a configuration, and holds back a broken invariant', async () => {
  await counterProject(bench, 1);
  bench.file('cluster.yaml', 'cluster: other\n');
  const [port = 0] = await bench.ports(1);
  const dev = Developer.start(bench, 'counter.ts', '--port', String(port));
  expect(await dev.read('Ready in')).toContain(`c 127.0.0.1:${port + 2}`);
  const config = join(bench.folder, '.ironkeel/dev/counter/cluster.yaml');
  expect((await bench.start('client', '--config', config, 'add').ended).stdout).toMatch(/^1$/m);
  dev.edit('counter.ts', 'requests: {', 'invariants: { empty: ({ total }) => total === 0 }, requests: {');
  dev.edit('step.ts', '= 1', '= 0');
  expect(await dev.read('Press r')).toContain('the invariant "empty" does not hold');
  expect(await dev.call('add')).toBe('2');
});

it.runIf(isCampaign)(
  "acts on the code of a node's refusal: moved arguments, another name and other nodes",
  async () => {
    await counterProject(bench, 1);
    const dev = Developer.start(bench);
    await dev.read('Ready in');
    expect(await dev.call('add')).toBe('1');
    dev.edit('counter.ts', 'text: S.text(99), times', 'first: S.text(9), text: S.text(99), times');
    expect(await dev.read('Press r')).toContain('Restore the order of the arguments');
    expect(await dev.call('add')).toBe('2');
    dev.edit('counter.ts', "name: 'tally'", "name: 'other'");
    expect(await dev.read('Press r')).toContain('the name of the service');
    dev.edit('counter.ts', "name: 'other'", "name: 'tally'");
    await dev.read('Press r');
    await bench.cluster(2, 'system: ironrsm\napplication: ./counter.ts\n');
    expect(await dev.read('Press r')).toContain('"ironkeel member" to change its nodes');
  },
);

it.runIf(isCampaign)('lets a killed replica catch up before all nodes change their code', async () => {
  await counterProject(bench, 1);
  await bench.cluster(3, 'system: ./system.ts\n');
  const imports = "import { raft } from 'ironkeel/systems/raft/transformer';\nimport api from './counter.js';";
  bench.file('system.ts', `${imports}\nexport default raft(api);\n`);
  const dev = Developer.start(bench);
  await dev.read('Ready in');
  await dev.request('POST', 'action', { cluster: 'test', action: 'kill', node: 'c' });
  await expect.poll(() => dev.call('echo', 'up'), patiently).toBe('up');
  expect(await dev.call('add')).toBe('1');
  dev.edit('step.ts', '= 1', '= 10');
  await dev.read('Reloaded in');
  // Every quorum now needs c.
  await dev.request('POST', 'action', { cluster: 'test', action: 'kill', node: 'a' });
  await expect.poll(() => dev.call('echo', 'up'), patiently).toBe('up');
  expect(await dev.call('add')).toBe('11');
  expect(dev.command.stdout).not.toContain('STATE_DIFFERS');
});

it.runIf(isCampaign)('keeps the data if the saved code does not start without it either', async () => {
  await counterProject(bench, 1);
  const dev = Developer.start(bench);
  await dev.read('Ready in');
  expect(await dev.call('add')).toBe('1');
  dev.edit('step.ts', 'export', "if (process.argv.includes('serve')) throw new Error('only on a node');\nexport");
  await dev.read('Press r');
  await dev.reset();
  await dev.read('the data was kept');
  expect(await dev.call('add')).toBe('2');
});

it.runIf(isCampaign).each(['system: ironrsm\napplication: ./counter.ts\n', 'system: ./system.ts\n'])(
  'prints the lines of each request once, across restarts of all nodes: %j',
  async (subject) => {
    await counterProject(bench, 1);
    await bench.cluster(3, subject);
    const imports = "import { raft } from 'ironkeel/systems/raft/transformer';\nimport api from './counter.js';";
    bench.file('system.ts', `${imports}\nexport default raft(api);\n`);
    const dev = Developer.start(bench);
    await dev.read('Ready in');
    for (const [i, node] of [...'abc'].entries()) {
      expect(await dev.call('add')).toBe(String(i + 1));
      // The log has forgotten the lines by then.
      await sleep(3_500);
      await dev.request('POST', 'action', { cluster: 'test', action: 'restart', node });
      await expect.poll(() => dev.call('echo', 'up'), patiently).toBe('up');
    }
    await dev.call('echo', 'throw');
    expect(linesWith(await dev.read('as asked'), 'log adding')).toBe(6);
  },
);

describe('it refuses', () => {
  const refusal = async (...args: readonly string[]): Promise<string> => {
    const { code, stderr }: Ended = await Developer.start(bench, ...args).command.ended;
    expect(code, stderr).toBe(2);
    return stderr;
  };

  it('a missing file, and a gateway outside loopback', async () => {
    expect((await bench.run('dev', join(bench.folder, 'none.ts'))).stderr).toContain('none.ts does not exist');
    expect((await bench.run('dev', '--resp', '0.0.0.0:6379')).stderr).toContain('--resp takes a port on loopback');
  });

  it('an address outside loopback', async () => {
    bench.file('cluster.yaml', 'cluster: far\nsystem: ironkv\nnodes: [{ id: a, address: 192.0.2.1:7001 }]\n');
    expect(await refusal()).toContain('cluster.yaml: node a has the address 192.0.2.1:7001');
  });

  it('a port in use, and names its flag', async () => {
    const config = await bench.cluster(1);
    const { port: udp } = await bench.socket();
    expect(await refusal('--port', String(udp))).toMatch(/of node a is in use\. Choose another port with --port/);
    // A reserved port is in use for TCP.
    const tcp = /:(\d+)/.exec(readFileSync(config, 'utf8'))?.[1] as string;
    expect(await refusal('--resp', tcp)).toMatch(/is in use\. Choose another port with --resp/);
  });

  it('to open or reset a data directory of serve', async () => {
    const config = await bench.cluster(1);
    const served = join(bench.folder, 'served');
    const node = bench.start('serve', '--config', config, '--node', 'a', '--data-dir', served);
    await bench.run('init', '--config', config, '--data-dir', served);
    await node.printed('"event":"ready"');
    node.child.kill();
    await node.ended;
    const files = readdirSync(served);
    mkdirSync(join(bench.folder, '.ironkeel/dev/test/data'), { recursive: true });
    symlinkSync(served, join(bench.folder, '.ironkeel/dev/test/data/a'));
    expect(await refusal('--reset')).toContain('was not created by ironkeel dev');
    expect(readdirSync(served)).toEqual(files);
  });
});
