/** Transformed systems from the command line, and as real processes. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Bench, lastJson, type Running } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const fileOf = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const store = fileOf('examples/handlers-store.ts');

/** Writes a module whose default export is `expression`. */
const moduleOf = (expression: string): string =>
  bench.file(
    'system.mjs',
    `import * as T from '${fileOf('dist/src/define/transformers/index.js')}';
     import { counter } from '${fileOf('dist/src/replication/shared/applications/counter.js')}';
     import { lockServ } from '${fileOf('dist/systems/lockserv/index.js')}';
     export default ${expression};`,
  );

const serveDurably = async (config: string, ids: readonly string[]): Promise<readonly Running[]> => {
  const nodes = ids.map((id) => {
    const folders = ['--data-dir', join(bench.folder, id), '--journal', join(bench.folder, 'journals')];
    return bench.start('serve', '--config', config, '--node', id, '--trace-dir', bench.folder, ...folders);
  });
  await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
  return nodes;
};

const stop = async (nodes: readonly Running[], signal: NodeJS.Signals): Promise<readonly (number | null)[]> => {
  for (const { child } of nodes) child.kill(signal);
  return Promise.all(nodes.map(async ({ ended }) => (await ended).code));
};

const valueFor = async (config: string, ...words: readonly string[]): Promise<unknown> =>
  lastJson((await bench.run('client', '--config', config, '--json', '--timeout', '60000', ...words)).stdout).value;

describe('nodes of handlers', () => {
  it('take requests with arguments, redirect them, and come back after a kill', async () => {
    const config = await bench.cluster(2, `system: ${store}\n`);
    const first = await serveDurably(config, ['a', 'b']);
    expect(await valueFor(config, 'put', 'a key', 'hello "world"')).toBeNull();
    await stop(first, 'SIGKILL');
    const second = await serveDurably(config, ['a', 'b']);
    expect(await valueFor(config, 'get', 'a key')).toBe('hello "world"');
    expect(await bench.run('client', '--config', config, 'put', 'k')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('Usage: put KEY VALUE'),
    });
    expect(await bench.run('client', '--config', config, 'get', 'k'.repeat(65))).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('at most 64'),
    });
    expect(await stop(second, 'SIGTERM')).toEqual([0, 0]);
    const audit = await bench.run('audit', join(bench.folder, 'journals'), '--system', store, '--json');
    expect(lastJson(audit.stdout)).toMatchObject({ violations: 0 });
  });
});

describe('a stack of transformers over a state machine', () => {
  it('serves real clients, and resumes from its data directories', async () => {
    const config = await bench.cluster(2, `system: ${moduleOf('T.seqNum(T.reliable(T.primaryBackup(counter)))')}\n`);
    const first = await serveDurably(config, ['a', 'b']);
    expect(await valueFor(config, 'request', 'one')).toBe('0x0000000000000001');
    await stop(first, 'SIGKILL');
    const second = await serveDurably(config, ['a', 'b']);
    expect(await valueFor(config, 'request-hex', '00ff')).toBe('0x0000000000000002');
    expect(await stop(second, 'SIGTERM')).toEqual([0, 0]);
  });
});

describe('the command line', () => {
  it('refuses a transformer whose needs are not met, in one line', async () => {
    const { code, stderr } = await bench.run('simulate', moduleOf('T.primaryBackup(lockServ)'));
    expect([code, stderr.trimEnd().split('\n').length]).toEqual([2, 1]);
    expect(stderr).toContain('primaryBackup needs a state machine, but lockserv is a system');
  });

  it('passes strengths and triggers on, and repeats them in the command that reproduces a violation', async () => {
    const flags = ['--faults', 'duplicate,delay', '--strength', '1,delay=0', '--trigger', 'isolate:ask@0.01'];
    const { code, stdout } = await bench.run('simulate', 'lockserv', '--seed', '1', '--runs', '5', '--json', ...flags);
    expect([code, lastJson(stdout).faultsFired]).toMatchObject([1, { delay: 0 }]);
    expect(stdout).toContain('--strength duplicate=1,delay=0 --trigger isolate:ask@0.01');
  });

  it.each([
    ['simulate lockserv --trigger isolate:win', 'Unknown event "win" in --trigger. Choose from enqueue,'],
    ['simulate lockserv --trigger burn:ask', '--trigger takes FAULT:EVENT[@CHANCE], not "burn:ask"'],
    ['simulate lockserv --trigger crash:ask@2', 'CHANCE is above 0 and at most 1'],
    ['simulate lockserv --strength loss=much', '--strength takes [FAULT=]N with N from 0 to 10'],
    ['simulate lockserv --strength duplicate=1', '--strength duplicate=1 matches no fault of this simulation'],
    ['explore lockserv --network kind', 'ordered, async, repeating'],
    ['explore lockserv --network async --hosts', '--network cannot be combined with --hosts'],
    ['explore lock-crashes --network async', 'has a network of its own'],
  ])('refuses %s', async (line, sentence) => {
    expect(await bench.run(...line.split(' '))).toMatchObject({ code: 2, stderr: expect.stringContaining(sentence) });
  });

  it('explores under a chosen network', async () => {
    const { code, stdout } = await bench.run('explore', 'lockserv', '--network', 'async', '--json');
    expect([code, lastJson(stdout)]).toMatchObject([0, { network: 'async', complete: true }]);
  });

  it('ends random walks at the time limit', async () => {
    const { code, stdout } = await bench.run('explore', 'paxos', '--random', '1000000000', '--time-limit', '1');
    expect([code, stdout]).toEqual([4, expect.stringContaining('incomplete: reached --time-limit')]);
  });
});
