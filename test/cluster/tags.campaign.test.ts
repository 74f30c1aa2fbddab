/** The operator's commands and a Redis gateway on two groups with keys, while a tag is split, moving or restored. */
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { Bench, lastJson } from '../cli/command-line.js';
import { tcpPorts } from '../etcd/processes.js';
import { end } from './durable-clusters.js';

const patiently = { timeout: 60_000, interval: 200 };

it('a tag is joined, waited for and restored whole, and a dead group is explained', async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const at = (name: string): string => join(bench.folder, name);
  const keys: string[] = [];
  for (const name of ['a', 'b', 'ops', 'web'])
    keys.push((await bench.run('keys', 'new', at(`${name}.key`))).stdout.trim().slice('key: '.length));
  const [resp = 0] = await tcpPorts(1);
  const [administrator, ...ports] = await bench.ports(3);
  const configOf = (cluster: string, ids: readonly string[]): string =>
    bench.file(
      `${cluster}.yaml`,
      JSON.stringify({
        cluster,
        system: 'ironkv',
        administrators: [`127.0.0.1:${administrator}`],
        keys: { administrators: { ops: keys[2] }, clients: { web: keys[3] } },
        parameters: { delegateKeysMax: 2, delegateRestMs: 3000, loadPeriodMs: 100 },
        nodes: ids.map((id, i) => ({ id, group: `g${i}`, address: `127.0.0.1:${ports[i]}`, key: keys[i] })),
      }),
    );
  const config = configOf('tags', ['a', 'b']);
  const serve = (id: string, ...flags: string[]) =>
    bench.start('serve', '--config', config, '--node', id, '--data-dir', at(id), '--key', at(`${id}.key`), ...flags);
  const nodes = [serve('a', '--resp', `${resp}`, '--resp-timeout', '1500', '--resp-split'), serve('b')];
  await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
  const as = (who: string, words: string) =>
    bench.run(...words.split(' '), '--config', config, '--key', at(`${who}.key`));
  const restore = (file: string, backup: string, ...flags: string[]) =>
    bench.run(
      'snapshot',
      'restore',
      '--config',
      file,
      '--node',
      'a',
      '--data-dir',
      at(`${backup}-a`),
      at(backup),
      ...flags,
    );
  const redis = new Redis(resp, '127.0.0.1');
  onTestFinished(() => redis.disconnect());
  const pairs = Array.from({ length: 20 }, (_, i) => [`{t}${10 + i}`, 'v']);
  await expect.poll(() => redis.mset(pairs.flat()).catch(String), patiently).toBe('OK');
  const transaction = () => redis.multi().set('{t}10', 'w').set('{t}29', 'w').exec().then(String, String);

  const refusal = expect.stringContaining('keys.administrators');
  for (const [words, code] of [
    ['rebalance --watch', 2],
    ['client take-back g1', 4],
    ['rebalance --apply --periods 1', 0],
  ] as const)
    expect(await as('web', words)).toMatchObject({ code, stderr: refusal });

  expect((await as('ops', 'client shard {t} {t}11 g1')).code).toBe(0);
  expect(await transaction()).toContain('ERR KEYS_APART');
  await expect.poll(() => redis.mset('a', 1, '{t}0', 1).catch(String), patiently).toBe('OK');
  await expect.poll(() => redis.del('a', '{t}0').catch(String), patiently).toBeTypeOf('number');
  expect(lastJson((await as('ops', 'status --json')).stdout).splitTags).toEqual(['{t}']);
  const watcher = bench.start('rebalance', '--watch', '--config', config, '--key', at('ops.key'));
  await watcher.printed('the tag "{t}" has several owners');
  await end([watcher], 'SIGKILL');
  const unapplied = await as('web', 'rebalance --apply --periods 1 --json');
  expect([unapplied.code, lastJson(unapplied.stdout)]).toMatchObject([4, { applied: 0, why: refusal }]);
  expect((await as('ops', 'rebalance --apply --periods 1')).stdout).toMatch(/g1 +g0 .* tag\n/);
  expect(await transaction()).toContain('OK');

  await as('ops', 'client shard {t} {t~ g1 --timeout 500');
  await expect.poll(transaction, patiently).toContain('ReplyError: TRYAGAIN');
  expect(await redis.dbsize()).toBe(pairs.length);
  expect((await as('ops', `snapshot save ${at('moving')}`)).code).toBe(0);
  expect(await restore(configOf('two', ['a', 'b']), 'moving')).toMatchObject({ code: 0, stderr: '' });
  expect((await as('ops', 'client take-back g1')).code).toBe(0);
  await expect.poll(transaction, patiently).toContain('OK');

  await expect.poll(async () => lastJson((await as('ops', 'status --json')).stdout).moves, patiently).toEqual([]);
  await end(nodes.slice(1), 'SIGKILL');
  expect(await as('ops', 'group remove g1')).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/The other groups own every key.*loses no key/),
  });
  expect((await as('ops', `snapshot save --lose g1 --timeout 1000 ${at('rest')}`)).code).toBe(0);
  expect(await restore(configOf('one', ['a']), 'rest', '--lose', 'g1')).toMatchObject({
    code: 0,
    stdout: expect.not.stringContaining('missing'),
  });
}, 240_000);
