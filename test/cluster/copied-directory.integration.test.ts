/** A copied data directory may be older than a write that only a silent peer still has. */
import { cpSync, renameSync, rmSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { Bench, type Running } from '../cli/command-line.js';
import { DurableClusters, end } from './durable-clusters.js';

it('a replica on copied files waits for every peer, unless it has --accept-copy', async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const clusters = new DurableClusters(bench);
  await clusters.add('shop', 3, 'system: raft\napplication: kv\n');
  const config = ['--config', clusters.configOf('shop')];
  const client = async (...words: string[]) =>
    (await bench.run('client', ...config, '--timeout=60000', ...words)).stdout.trim();
  const directory = clusters.folderOf('shop', 'b');
  const putBack = (copy: string): void => {
    rmSync(directory, { recursive: true });
    cpSync(copy, directory, { recursive: true, preserveTimestamps: true });
  };

  const [a, ...others] = (await clusters.serve('shop', 'abc')) as [Running, ...Running[]];
  expect(await client('set', 'key', 'old')).toBe('OK');
  await end(others, 'SIGTERM');
  const older = `${directory}.older`;
  cpSync(directory, older, { recursive: true });
  // A directory that was only renamed is no copy, so b starts without c.
  renameSync(directory, `${directory}.away`);
  renameSync(`${directory}.away`, directory);
  const restarted = await clusters.serve('shop', 'b');
  expect(await client('set', 'key', 'new')).toBe('OK');
  await end([...restarted], 'SIGTERM');

  const current = `${directory}.current`;
  renameSync(directory, current);
  cpSync(current, directory, { recursive: true });
  const flags = ['--node', 'b', '--data-dir', directory, '--trace-dir', bench.folder, '--accept-copy'];
  const moved = bench.start('serve', ...config, ...flags);
  await moved.printed('"event":"ready"');
  expect(await client('get', 'key')).toBe('new');
  await end([a, moved], 'SIGTERM');

  putBack(older);
  const b = clusters.start('shop', 'b');
  const c = clusters.start('shop', 'c');
  await b.printed('acknowledged writes: waiting for a. ');
  await c.printed('"event":"ready"');
  expect(b.stderr).not.toContain('"event":"ready"');
  clusters.start('shop', 'a');
  await b.printed('"event":"storageSetAside"');
  await b.printed('"event":"ready"');
  expect(await client('get', 'key')).toBe('new');
});
