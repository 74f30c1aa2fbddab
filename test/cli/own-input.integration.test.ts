/** No command writes over its own input, however the path is spelled. */
import { linkSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join, relative } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { Bench } from './command-line.js';

let bench: Bench;
const at = (name: string): string => join(bench.folder, name);

const files: Readonly<Record<string, string>> = {
  'Count.tla': "---- MODULE Count ----\nEXTENDS Limit\nVARIABLE n\nInit == n = 0\nNext == n' = (n + 1) % Max\n====\n",
  'Count.cfg': 'INIT Init\nNEXT Next\n',
  'Limit.tla': '---- MODULE Limit ----\nEXTENDS Naturals\nMax == 3\n====\n',
  'trace.json': '{"states":[{"n":1}]}',
  'system.ts': "export { default } from './deep/protocol.js';",
  'deep/protocol.ts': 'export default {};',
  'deep/log.ndjson': '{}',
  'deep/a.journal': 'IKJRNL',
  'deep/violation-1.itf.json': '{}',
  'deep/table.tsv': 'a\tb',
  'deep/plant-seeds.json': '{"version":1}',
  'deep/events': '{}',
  'saved.part': 'a checkpoint',
  credentials: 'a token',
};

beforeEach(() => {
  bench = new Bench();
  mkdirSync(at('deep'));
  for (const [name, text] of Object.entries(files)) bench.file(name, text);
});
afterEach(() => bench.clean());

const expectRefused = async (...words: readonly string[]): Promise<void> => {
  const { code, stderr } = await bench.run(...words);
  expect([code, stderr]).toEqual([2, expect.stringMatching(/would replace .*\. Pass another path to --\w+\.\n$/)]);
  for (const [name, text] of Object.entries(files)) expect(readFileSync(at(name), 'utf8')).toBe(text);
};

it.each([
  'view @trace.json --out @trace.json',
  'view @deep --out @deep/a.journal',
  'trace export @trace.json --format itf --out @trace.json',
  'inspect @trace.json --export @trace.json',
  'simulate @system.ts --out @system.ts',
  'simulate @system.ts --junit @deep/protocol.ts',
  'check @Count.tla --junit @Count.tla',
  'check @Count.tla --out @Count.cfg',
  'plants @system.ts --junit @system.ts',
  'explore @Count.tla --dot @Limit.tla',
  'explore @Count.tla --checkpoint @Count.cfg',
  'explore @Count.tla --resume @saved.part --dot @saved.part',
  'explore @Count.tla --resume @saved.part --checkpoint @saved',
  'explore @Count.tla --data @. --junit @deep/log.ndjson',
  'explore @Count.tla --data @deep/violation-1.itf.json --traces @deep',
  'explore @Count.tla --dot @deep/log.ndjson',
  'explore @Count.tla --checkpoint @deep/table.tsv',
  'check @Count.tla --junit @trace.json',
  'explore @Count.tla --env LOG=@deep/events --dot @deep/events',
  'explore @Count.tla --env LOG=deep/events --junit @deep/events',
  'simulate @system.ts --out @trace.json',
  'plants lock --junit @deep/plant-seeds.json',
  'campaign watch nightly --creds @credentials --results @credentials',
])('%s is refused', (line) =>
  expectRefused(...line.split(' ').map((word) => word.replace(/@(.*)/, (_, name: string) => at(name)))),
);

it('a file that an inherited variable names is refused', () => {
  vi.stubEnv('LOG', at('deep/events'));
  onTestFinished(() => void vi.unstubAllEnvs());
  return expectRefused('explore', at('Count.tla'), '--env', 'LOG', '--dot', at('deep/events'));
});

it('an output with the name of a data file is replaced when its command runs again', async () => {
  const words = ['explore', at('Count.tla'), '--dot', bench.file('graph.txt', ''), '--junit', at('report.log')];
  for (let run = 0; run < 2; run++) expect(await bench.run(...words)).toMatchObject({ code: 0 });
  const counterexample = bench.file('bug.json', '{\n  "format": "ironkeel-counterexample"\n}');
  expect((await bench.run('simulate', at('system.ts'), '--out', counterexample)).stderr).not.toContain('would replace');
});

it('a link or another spelling of the path is refused too', async () => {
  symlinkSync(at('trace.json'), at('soft.html'));
  linkSync(at('trace.json'), at('hard.html'));
  symlinkSync(bench.folder, at('alias'));
  const spellings = [at('soft.html'), at('hard.html'), at('alias/trace.json'), `${at('deep')}/../trace.json`];
  for (const out of [...spellings, relative('.', at('trace.json'))])
    await expectRefused('view', at('trace.json'), '--out', out);
  await expectRefused('view', at('soft.html'), '--out', at('trace.json'));
  linkSync(at('Count.cfg'), at('graph.dot'));
  await expectRefused('explore', at('Count.tla'), '--dot', at('graph.dot'));
  symlinkSync(at('Count.tla'), at('deep/Count.itf.json'));
  await expectRefused('prove', at('Count.tla'), '--traces', at('deep'));
});

it('an earlier output beside the inputs is replaced', async () => {
  const page = bench.file('page.html', 'old');
  expect(await bench.run('view', at('trace.json'), '--out', page)).toMatchObject({ code: 0 });
  expect(readFileSync(page, 'utf8')).toContain('<!doctype html>');
  const explore = ['explore', at('Count.tla'), '--library', bench.folder, '--data', at('deep'), '--traces', at('deep')];
  expect(await bench.run(...explore, '--dot', bench.file('graph.dot', 'old'))).toMatchObject({ code: 0 });
});
