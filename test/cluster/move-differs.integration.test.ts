/** Hosts of IronKV of which one understands otherwise what is moved to it: real nodes, one of them of another build. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { changedPackage } from '../cli/changed-package.js';
import { Bench } from '../cli/command-line.js';
import { kvCluster, patient } from './kv-load.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** A build that reads a pair's value where others write its key. Its host and its judge agree, so that it goes on. */
const otherBuild = (): string =>
  changedPackage(bench.folder, 'systems/ironkv/shared/messages.js', (source) =>
    source.replace('{ key, value: S.bytes(wireMax.valueBytes) }', '{ value: S.bytes(wireMax.valueBytes), key }'),
  );

it('a host refuses pairs that differ from those sent, and `status` reports it', async () => {
  const config = await kvCluster(bench, 2);
  const serve = (id: string) => ['serve', '--config', config, '--node', id, '--in-memory'];
  const nodes = [bench.start(...serve('a')), bench.startWith({ program: otherBuild() }, serve('b'))];
  await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
  const client = (...words: readonly string[]) => bench.run('client', '--config', config, ...words);

  expect((await client('set', 'ant', 'bee', ...patient)).code).toBe(0);
  const moved = await client('shard', '', '', 'b', '--timeout', '2000');
  expect([moved.code, moved.stderr]).toEqual([4, expect.stringContaining('the range was not moved within 2000 ms')]);

  const { code, stderr } = await bench.run('status', '--config', config, ...patient);
  expect([code, stderr]).toEqual([4, expect.stringContaining('b has rejected pieces of a move')]);

  for (const node of nodes) node.child.kill('SIGTERM');
  for (const ended of await Promise.all(nodes.map((node) => node.ended))) expect(ended.code).toBe(0);
});
