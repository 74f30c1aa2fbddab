import { expect, it } from 'vitest';
import { readScenario } from '../../src/checks/scenarios/script.js';

it('commands are read with any blanks, and the text of a message stays as typed', () => {
  const lines = readScenario('>tick   1\n  >>  drop a->b\n\t# why\n> send c ->a set k "x  -> y"\na: nothing\n');
  expect(lines.map(({ text }) => text)).toEqual([
    '> tick 1',
    '>> drop a -> b',
    '\t# why',
    '> send c -> a set k "x  -> y"',
  ]);
});

it.each([
  ['tick 1', /^line 2: found the command "tick 1" without "> "/],
  ['>', /^line 2: unknown command/],
  ['>>> tick 1', /^line 2: unknown command/],
  ['> cluster 1000000000', /^line 2: found 1000000000 nodes; the limit is 250/],
  ['> run a 1000000000', /^line 2: found 1000000000 steps/],
  ['> tick 9007199254740993', /^line 2: found \d+ milliseconds/],
])('%j is refused, not taken for output', (line, message) => {
  expect(() => readScenario(`# first\n${line}\n`)).toThrow(message);
});
