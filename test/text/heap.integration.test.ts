/** A file within its size limit gets a sentence if it does not fit the heap. Node does not abort. */
import { expect, it, onTestFinished } from 'vitest';
import { Bench } from '../cli/command-line.js';

it.each([
  ['replay', () => `[${'[0],'.repeat(4e6)}0]`, 'do not fit a heap of 96 MB'],
  ['view', () => `{"states": [${'{},'.repeat(2e5)}{}]}`, 'states do not fit the heap'],
  ['scenario lock', () => '#\n'.repeat(4e6), 'more than 1000000 lines'],
  ['scenario lock', () => `> hide${' a'.repeat(4e6)}`, 'line 1: found a command of more than 65536 characters'],
  [
    'scenario lock',
    () => `> cluster 2\n${`#${'x'.repeat(1022)}\n`.repeat(16_380)}${'> show a\n'.repeat(400)}`,
    'output exceeds 16 MiB',
  ],
])('ironkeel %s', async (command, text, words) => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const file = bench.file('input.json', text());
  const args = [...command.split(' '), file, ...(command === 'view' ? ['--out', `${file}.html`] : [])];
  const { ended } = bench.startWith({ execArgv: ['--max-old-space-size=96', '--max-semi-space-size=16'] }, args);
  expect(await ended).toMatchObject({ code: 2, stderr: expect.stringContaining(words) });
});
