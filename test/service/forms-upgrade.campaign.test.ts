/** Unchanged services of earlier releases, in each form, after all their nodes were killed and upgraded. */
import { describe, expect, it } from 'vitest';
import { earlierBuild, releases, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { clusterOf, patiently } from './forms.js';

describe.each(['0.3.0', '0.4.0'] as const)('a service of %s', (release) => {
  it.skipIf(whyNoBuild(releases[release]) !== undefined).each([
    ['raft', 3, 6],
    ['primaryBackup', 2, 6],
    ['handlers', 2, 6],
    ['application on ironrsm', 3, 9],
    ['application on raft', 3, 9],
  ] as const)('as %s keeps its data and its old clients, and gets a quota', async (form, size, version) => {
    const old = { program: earlierBuild(releases[release]).bin };
    const { bench, config, ids, nodes, serve, kill, ask } = await clusterOf(form, size);
    const askOld = async (...words: string[]): Promise<string> =>
      (await bench.startWith(old, ['client', '--config', config, '--timeout=60000', ...words]).ended).stdout.trim();
    await serve(ids, [], old);
    expect(await ask('add 1')).toBe('ok');
    await kill(ids);
    await serve(ids, ['--max-memory', '1MiB']);
    expect([await askOld('add', '1'), await ask('add 1'), await ask('size')]).toEqual(['ok', 'ok', '3']);
    for (const node of nodes.values())
      await expect.poll(() => node.stderr, patiently).toMatch(new RegExp(`versionActive.*"version":${version}`));
    await expect.poll(() => ask('add 400000'), patiently).toContain('OOM');
    expect(await askOld('size')).toBe(await ask('size'));
    for (const { child, stderr } of nodes.values()) expect(child.exitCode, stderr).toBeNull();
  });
});
