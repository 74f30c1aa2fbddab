/** A real node whose application assembles every copy wrongly. */
import { rmSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { Bench } from '../cli/command-line.js';
import { DurableClusters, end } from '../cluster/durable-clusters.js';
import { beforeEffects } from '../service/releases.js';

const forgetful = `export default {
  name: 'forgetful',
  initial: 0,
  apply: (count, request) => ({ state: count + 1, reply: request }),
  piece: (count) => ({ bytes: Uint8Array.of(count), next: null }),
  join: () => ({ _tag: 'Right', right: 0 }),
};`;

it('a replaced node logs each wrong copy with its sender, and stops without becoming ready', async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const clusters = new DurableClusters(bench);
  bench.file('forgetful.mjs', forgetful);
  await clusters.add('wrong', 3, 'system: ironrsm\napplication: ./forgetful.mjs\nparameters: { retainOpsMax: 1 }\n');
  const config = clusters.configOf('wrong');
  const nodes = await clusters.serve('wrong', 'abc', ...beforeEffects);
  await end(nodes.slice(2), 'SIGKILL');
  const directory = clusters.folderOf('wrong', 'c');
  rmSync(directory, { recursive: true });
  expect(await bench.run('client', '--config', config, 'request', 'one')).toMatchObject({ code: 0 });
  const flags = ['--config', config, '--node', 'c', '--data-dir', directory, '--trace-dir', bench.folder];
  const { code, stderr } = await bench.start('serve', ...flags, '--join').ended;
  for (const sender of 'ab') expect(stderr).toContain(`node c has discarded a copy of the state of node ${sender}`);
  expect(stderr).toContain('COPY_DIFFERS');
  expect(stderr).not.toContain('"event":"ready"');
  expect(code).toBe(1);
  expect(await bench.run('client', '--config', config, 'request', 'two')).toMatchObject({ code: 0 });
  await end(nodes.slice(0, 2), 'SIGKILL');
}, 120_000);
