/** Completes `--help`: a one-line summary for the list of commands, and examples below the options. */
import type { Command } from 'commander';
import { builtInExamples } from './examples.js';

const declared = new WeakMap<Command, readonly string[]>();

const pathOf = (command: Command): string =>
  command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;

/** Sets the examples of a command that is not built in. */
export const setExamples = (command: Command, lines: readonly string[]): void => {
  declared.set(command, lines);
};

/** The example lines of a command. A group without examples of its own shows those of its first subcommand. */
export const examplesOf = (command: Command): readonly string[] => {
  const [first] = command.commands;
  return declared.get(command) ?? builtInExamples[pathOf(command)] ?? (first === undefined ? [] : examplesOf(first));
};

/** The first sentence of a description, without its period. */
const summaryOf = (description: string): string => description.replace(/\.(?: [A-Z].*)?$/s, '');

/** Adds summaries and examples to `command` and all its subcommands, and returns it. */
export const completeHelp = (command: Command): Command => {
  const examples = examplesOf(command);
  command.summary(summaryOf(command.description()));
  if (examples.length > 0) command.addHelpText('after', ['\nExamples:', ...examples].join('\n  '));
  for (const subcommand of command.commands) completeHelp(subcommand);
  return command;
};
