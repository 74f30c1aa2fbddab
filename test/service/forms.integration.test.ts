/** No request and no size stops a service that runs without an engine. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { campaignOnly, isCampaign, sized } from '../campaign-size.js';
import { clusterOf, patiently } from './forms.js';

it.each([['raft', 1], ...campaignOnly(['primaryBackup', 2], ['handlers', 1])] as const)(
  '%s fails a faulty request or a write above its quota, and recovers after that',
  async (form, size) => {
    const { bench, ids, serve, kill, ask, nodes } = await clusterOf(form, size);
    await serve(ids, ['--max-memory', '1MiB']);
    expect(await ask('wait')).toContain('returned a promise');
    expect(await ask('fail')).toMatch(/internal error: .*no such page/);
    await expect.poll(() => nodes.get('a')?.stderr, patiently).toMatch(/requestFailed.*pages\.mjs/);
    expect(nodes.get('a')?.stderr).not.toContain('no such page');
    expect(readFileSync(join(bench.folder, 'ironkeel-a-details.log'), 'utf8')).toContain('no such page');
    await expect.poll(() => ask('add 400000'), patiently).toContain('OOM');
    const pages = await ask('size');
    // The search ends at the first length that overflows, where two executions are most likely to disagree.
    let length = 0;
    for (let step = 2 ** 16; step >= 1; step /= 2) if ((await ask(`max ${length + step}`)) === '1') length += step;
    expect(length).toBeGreaterThan(50_000);
    expect(await ask('max 200000')).toContain('overflowed the call stack');
    for (const { stderr } of nodes.values()) expect(stderr).not.toContain('"event":"violation"');
    await kill(ids);
    await serve(ids, ['--max-memory', '1MiB']);
    expect([await ask('size'), await ask('add 400000')]).toEqual([pages, expect.stringContaining('OOM')]);
    expect([await ask('clear'), await ask('add 400000')]).toEqual(['ok', 'ok']);
  },
);

it.runIf(isCampaign)(
  'raft(api) stops a replica that differs, refills it in pieces, and moves its data to an engine',
  async () => {
    const { bench, module, config, dataOf, serve, kill, ask, nodes } = await clusterOf(
      'raft',
      3,
      'parameters: { retainOpsMax: 1 }\n',
    );
    await Promise.all([serve('ab'), serve('c', ['--check', 'off'], { env: { SITE: 'other' } })]);
    for (const line of ['add 300000', 'add 300000', 'mark 4711']) expect(await ask(line)).toBe('ok');
    expect(await nodes.get('c')?.ended).toMatchObject({ code: 3, stderr: expect.stringContaining('STATE_DIFFERS') });
    rmSync(dataOf('c'), { recursive: true });
    await serve('c', ['--join']);
    await kill('a');
    expect(await ask('add 1')).toBe('ok');
    const backup = join(bench.folder, 'backup');
    await serve('a');
    expect(await bench.run('snapshot', 'save', '--config', config, backup)).toMatchObject({ code: 0 });
    for (const { stderr } of nodes.values()) expect(stderr).not.toContain('"event":"violation"');
    await kill('abc');

    const restore = async (lines: string, ...flags: string[]) => {
      bench.file(
        'cluster.yaml',
        readFileSync(await bench.cluster(1, lines), 'utf8').replace('cluster: test', 'cluster: new'),
      );
      rmSync(dataOf('a'), { recursive: true, force: true });
      return bench.run(
        'snapshot',
        'restore',
        '--config',
        config,
        '--node=a',
        '--data-dir',
        dataOf('a'),
        ...flags,
        backup,
      );
    };
    const onEngine = (engine: string): string => `system: ${engine}\napplication: ${module}#api\n`;
    expect((await restore(onEngine('ironrsm'))).stderr).toContain('Pass its module with --system');
    expect((await restore('system: raft\napplication: kv\n', '--system', module)).stderr).toContain(
      'application pages 1',
    );
    for (const lines of [onEngine('ironrsm'), `system: ${module}\n`])
      expect((await restore(lines, '--system', module, '--max-memory', '64KiB')).stderr).toContain('does not fit');
    for (const lines of [onEngine('ironrsm'), ...sized([], [onEngine('raft'), `system: ${module}\n`])]) {
      expect(await restore(lines, '--system', module)).toMatchObject({ code: 0, stderr: '' });
      await serve('a');
      expect([await ask('add 1'), await ask('size')]).toEqual(['ok', '5']);
      await kill('a');
    }
  },
);
