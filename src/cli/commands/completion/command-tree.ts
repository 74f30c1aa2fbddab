/** The command line as plain data, from which each shell's completion script is written. */
import type { Argument, Command, Option } from 'commander';

/** What can follow a flag or a command. */
export interface Values {
  readonly words: readonly string[];
  readonly files: boolean;
}

/** A word to offer. */
export interface Candidate {
  readonly name: string;
  readonly description: string;
}

/** A flag. `values` is absent for a switch. */
export interface CompletedFlag extends Candidate {
  readonly values?: Values;
}

/** A command or a group of commands. */
export interface CompletedCommand {
  /** Such as `ironkeel member add`. */
  readonly path: string;
  readonly subcommands: readonly Candidate[];
  readonly flags: readonly CompletedFlag[];
  readonly operands: Values;
}

/** Words for the arguments of these names. */
export type KnownWords = ReadonlyMap<string, readonly string[]>;

/** Only such words go into a script unquoted. A system's module chooses the names of its operations. */
const isPlain = (word: string): boolean => /^[\w./-]+$/.test(word);

const firstClause = (description: string): string => description.split(/[.;:] | \(|\n/)[0]?.replace(/\.$/, '') ?? '';

/** Most flags check their value themselves, and list the choices at the end of their help: `...: a, b or c`. */
const choicesOf = ({ argChoices, description }: Option): readonly string[] =>
  argChoices ?? /: ((?:[a-z-]+, )*[a-z-]+ or [a-z-]+)$/.exec(description)?.[1]?.split(/, | or /) ?? [];

const flagOf = (option: Option): CompletedFlag => {
  const values = { words: choicesOf(option).filter(isPlain), files: /file|dir|path|module/.test(option.flags) };
  return {
    name: option.long ?? '',
    description: firstClause(option.description),
    ...((option.required || option.optional) && { values }),
  };
};

const operandsOf = (operands: readonly Argument[], known: KnownWords): Values => ({
  words: operands.flatMap((operand) => operand.argChoices ?? known.get(operand.name()) ?? []).filter(isPlain),
  files: operands.some(({ description }) => /file|module|director/.test(description)),
});

/** `command` and all commands below it. */
export const commandTree = (
  command: Command,
  known: KnownWords,
  path = command.name(),
): readonly CompletedCommand[] => {
  const help = command.createHelp();
  const subcommands = command.commands.filter((subcommand) => isPlain(subcommand.name()));
  const own: CompletedCommand = {
    path,
    subcommands: subcommands.map((one) => ({ name: one.name(), description: firstClause(one.description()) })),
    flags: help
      .visibleOptions(command)
      .map(flagOf)
      .filter(({ name }) => isPlain(name)),
    operands: operandsOf(command.registeredArguments, known),
  };
  return [own, ...subcommands.flatMap((subcommand) => commandTree(subcommand, known, `${path} ${subcommand.name()}`))];
};
