/** Unchanged services of release 0.3.0, without an engine, in a rolling restart. */
import { expect, it } from 'vitest';
import { earlierBuild, releases, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { clusterOf, patiently } from './forms.js';

it.skipIf(whyNoBuild(releases['0.3.0']) !== undefined).each([
  ['raft', 3],
  ['primaryBackup', 2],
  ['handlers', 2],
] as const)('%s keeps its data and its old clients, and then gets a quota', async (form, size) => {
  const old = { program: earlierBuild(releases['0.3.0']).bin };
  const { bench, config, ids, serve, kill, ask } = await clusterOf(form, size);
  await serve(ids, [], old);
  expect(await ask('add 1')).toBe('ok');
  for (const id of ids) {
    await kill(id);
    await serve(id, ['--max-memory', '1MiB']);
    expect(await ask('add 1')).toBe('ok');
  }
  expect(await ask('size')).toBe(String(size + 1));
  await expect.poll(() => ask('add 400000'), patiently).toContain('OOM');
  const ofOldClient = await bench.startWith(old, ['client', '--config', config, '--timeout=60000', 'size']).ended;
  expect(ofOldClient.stdout.trim()).toBe(await ask('size'));
});
