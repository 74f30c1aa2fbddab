/** The commands of the command line, for the tests of their help. */
import { Command } from 'commander';
import { vi } from 'vitest';
import { runCommand } from '../../src/cli/main.js';

export const withDescendants = (command: Command): readonly Command[] => [
  command,
  ...command.commands.flatMap(withDescendants),
];

export const pathOf = (command: Command): string =>
  command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;

/** The whole command tree, taken at the point where it would parse. Its commands do nothing and print nothing. */
export const loadProgram = async (): Promise<Command> => {
  const parse = vi.spyOn(Command.prototype, 'parseAsync').mockReturnThis();
  await runCommand([]);
  const program = parse.mock.contexts[0] as Command;
  parse.mockRestore();
  const quiet = (): void => undefined;
  for (const command of withDescendants(program)) {
    command.configureOutput({ writeOut: quiet, writeErr: quiet, outputError: quiet });
    if (command.commands.length === 0 || command.registeredArguments.length > 0) command.action(quiet);
  }
  return program;
};

/** The words of an example's line, without their quotes. */
export const wordsOf = (line: string): readonly string[] =>
  (line.replace(/ &$/, '').match(/"[^"]*"|'[^']*'|\S+/g) ?? []).map((word) => word.replace(/^(["'])(.*)\1$/, '$2'));
