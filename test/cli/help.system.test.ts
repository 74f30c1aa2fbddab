/** Every command has help with examples, and the command line accepts each example. */
import { existsSync } from 'node:fs';
import { CommanderError } from 'commander';
import { describe, expect, it } from 'vitest';
import { builtInExamples } from '../../src/cli/help/examples.js';
import { examplesOf } from '../../src/cli/help/help.js';
import { loadProgram, pathOf, withDescendants, wordsOf } from './command-tree.js';

/** Commander resets a command's options each time that it parses. */
const parser = await loadProgram();

/** Rejects if the command line refuses `line`, or if `line` names a missing file of the package. */
const parse = async (line: string): Promise<void> => {
  const [executable, ...words] = wordsOf(line);
  expect(executable).toBe('ironkeel');
  for (const path of words.filter((word) => /^(examples|systems)\//.test(word)))
    expect(existsSync(new URL(`../../${path}`, import.meta.url)), `${path} exists`).toBe(true);
  await parser.parseAsync(words, { from: 'user' }).catch((error: unknown) => {
    if (!(error instanceof CommanderError && error.exitCode === 0)) throw error;
  });
};

const commands = withDescendants(await loadProgram());

describe('--help', () => {
  it.each(commands.map((command) => [pathOf(command), command] as const))(
    'of %s prints an example of that command, and every example parses',
    async (path, command) => {
      let help = '';
      command.configureOutput({
        writeOut: (text) => {
          help += text;
        },
      });
      command.outputHelp();
      const lines = examplesOf(command).filter((line) => !line.startsWith('#'));
      const own = lines.filter((line) => `${line} `.startsWith(`${path} `));
      expect(own, 'add an example to src/cli/help/examples.ts, or to the command of the system').not.toEqual([]);
      for (const line of lines) {
        expect(help).toContain(`\n  ${line}\n`);
        await parse(line);
      }
    },
  );

  it('has no examples for commands that do not exist', () => {
    expect(commands.map(pathOf)).toEqual(expect.arrayContaining(Object.keys(builtInExamples)));
  });

  it('lists each command with the first sentence of its description', () => {
    expect(commands.find((command) => command.name() === 'status')?.summary()).toBe(
      "Show each node's status, and what clients get",
    );
  });

  it('groups the commands by purpose', () => {
    const help = commands[0]?.helpInformation();
    expect(help).toMatch(/Operate a cluster:\n +serve .+Check a system:\n +check .+Debug:\n +replay /s);
    expect(help).toMatch(/\nCommands:\n Get started:\n( .*\n|\n)+ {2}transfer-leadership /);
  });

  it.each([
    ['ironkeel demo --second 5', /unknown option/],
    ['ironkeel demo --seconds 99', /--seconds takes/],
    ['ironkeel status', /required option/],
    ['ironkeel member add --config cluster.yaml', /missing required argument/],
    ['ironkeel config check examples/none.yaml', /exists/],
  ])('would not pass with the example "%s"', async (line, error) => {
    await expect(parse(line)).rejects.toThrow(error);
  });
});
