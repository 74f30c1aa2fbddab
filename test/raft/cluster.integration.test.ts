/** The systems `raft` and `vard` as an operator uses them, on real processes. */
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Bench, lastJson, type Running } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const ids = ['a', 'b', 'c'];

const ask = async (config: string, ...words: readonly string[]): Promise<Record<string, unknown>> => {
  const ended = await bench.run(...words, '--config', config, '--timeout', '120000', '--json');
  expect({ words, ...ended }).toMatchObject({ code: 0 });
  return lastJson(ended.stdout);
};

it('transfers leadership on request, and keeps its data when that leader is killed', async () => {
  const [port] = await bench.ports(1);
  const config = await bench.cluster(3, `system: raft\napplication: kv\nadministrators: ["127.0.0.1:${port}"]\n`);
  const nodes = await bench.serveAll(config, ids);
  expect((await ask(config, 'client', 'incr', 'n')).value).toBe(1);
  expect(await ask(config, 'transfer-leadership', '--to', 'c')).toMatchObject({ leader: 'c' });
  const unknown = await bench.run('transfer-leadership', '--config', config, '--to', 'z');
  expect(unknown).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('There is no node "z": choose from a, b, c.'),
  });
  (nodes[2] as Running).child.kill('SIGKILL');
  expect((await ask(config, 'client', 'incr', 'n')).value).toBe(2);
  for (const { stderr } of nodes) expect(stderr).not.toContain('"event":"violation"');
}, 300_000);

it('checks the key before it transfers leadership', async () => {
  const keyAt = (name: string): string => join(bench.folder, `${name}.key`);
  const newKey = async (name: string): Promise<string> =>
    (await bench.run('keys', 'new', keyAt(name))).stdout.trim().slice('key: '.length);
  const [key, ops, web] = await Promise.all(['a', 'ops', 'web'].map(newKey));
  const [administrator, port] = await bench.ports(2);
  const config = bench.file(
    'keys.yaml',
    JSON.stringify({
      cluster: 'keys',
      system: 'raft',
      application: 'kv',
      administrators: [`127.0.0.1:${administrator}`],
      keys: { administrators: { ops }, clients: { web } },
      nodes: [{ id: 'a', address: `127.0.0.1:${port}`, key }],
    }),
  );
  const own = ['--node', 'a', '--data-dir', join(bench.folder, 'a'), '--key', keyAt('a')];
  await bench.start('serve', '--config', config, ...own).printed('"event":"ready"');
  expect(await ask(config, 'transfer-leadership', '--to', 'a', '--key', keyAt('ops'))).toMatchObject({ leader: 'a' });
  expect(await bench.run('transfer-leadership', '--config', config, '--to', 'a', '--key', keyAt('web'))).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('keys.administrators'),
  });
}, 300_000);
