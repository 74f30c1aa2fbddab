/** The nodes of `ironkeel dev` load a temporary copy of the code, whose path their snapshots record. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Bench } from '../command-line.js';
import { counterProject, Developer } from './developer.js';

it('its data is saved, inspected and restored once that copy is gone', { timeout: 300_000 }, async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  await counterProject(bench, 1);
  const succeeds = async (...words: string[]): Promise<string> => {
    const { code, stdout, stderr } = await bench.start(...words).ended;
    expect(code, stderr).toBe(0);
    return stdout;
  };
  const at = (name: string): string => join(bench.folder, name);
  const save = (name: string) => succeeds('snapshot', 'save', '--data-dir', at('.ironkeel/dev/test/data/a'), at(name));
  const dev = Developer.start(bench);
  await dev.read('Ready in');
  await dev.call('add');
  dev.edit('step.ts', '= 1', '= 40');
  await dev.read('Reloaded in');
  expect(await dev.call('add')).toBe('41');
  await save('running.snapshot');
  dev.command.child.kill('SIGTERM');
  await dev.command.ended;
  await save('stopped.snapshot');

  const config = bench.file(
    'new.yaml',
    readFileSync(at('cluster.yaml'), 'utf8').replace(/cluster: \S+/, 'cluster: new'),
  );
  const place = (name: string): string[] => ['--config', config, '--node', 'a', '--data-dir', at(`${name}-data`)];
  for (const name of ['running', 'stopped']) {
    const snapshot = at(`${name}.snapshot`);
    await succeeds('snapshot', 'check', snapshot);
    expect(await succeeds('inspect', snapshot)).toMatch(/total\W.*\b41\b/s);
    await succeeds('snapshot', 'restore', ...place(name), snapshot);
  }
  await bench.start('serve', ...place('running')).printed('"event":"ready"');
  expect(await succeeds('client', '--config', config, 'add')).toMatch(/^81$/m);
});
