/** The systems `raft` and `vard` as an operator uses them, on real processes. */
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { loadAsClient } from '../../src/cli/client-flags.js';
import { openAdministrator } from '../../src/replication/index.js';
import { E } from '../../src/spec/prelude.js';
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
  const [ops, web, ...keys] = await Promise.all(['ops', 'web', 'a', 'b'].map(newKey));
  const [administrator, ...ports] = await bench.ports(3);
  const config = bench.file(
    'keys.yaml',
    JSON.stringify({
      cluster: 'keys',
      system: 'raft',
      application: 'kv',
      administrators: [`127.0.0.1:${administrator}`],
      keys: { administrators: { ops }, clients: { web } },
      nodes: ['a', 'b'].map((id, i) => ({ id, address: `127.0.0.1:${ports[i]}`, key: keys[i] })),
    }),
  );
  const serve = (id: string): Running =>
    bench.start('serve', '--config', config, '--node', id, '--data-dir', join(bench.folder, id), '--key', keyAt(id));
  await Promise.all(['a', 'b'].map((id) => serve(id).printed('"event":"ready"')));
  expect(await ask(config, 'transfer-leadership', '--to', 'a', '--key', keyAt('ops'))).toMatchObject({ leader: 'a' });
  // The exit codes are those of 0.6.0, which waited for the timeout.
  const asClient = ['transfer-leadership', '--config', config, '--timeout', '600000', '--key', keyAt('web')];
  expect(await bench.run(...asClient, '--to', 'b')).toMatchObject({
    code: 4,
    stderr: expect.stringContaining('keys.administrators'),
  });
  expect((await bench.run(...asClient, '--to', 'a')).code).toBe(0);
  const opened = await openAdministrator((await loadAsClient({ config, key: keyAt('web') })).config);
  expect(E.isRight(opened)).toBe(true);
  if (E.isRight(opened)) await opened.right.close();
}, 300_000);
