/** The subcommands that a system adds to the command line. */
import type { ToolResult } from './answer.js';
import type { ToolContext } from './context.js';

/** A flag of a command. Its name in camel case is its key: `dryRun` is `--dry-run`. */
export type CommandFlag = { readonly description: string } & (
  | { readonly type: 'boolean' }
  | {
      readonly type: 'integer';
      readonly min: number;
      readonly max?: number;
      readonly default?: number;
      readonly placeholder?: string;
    }
  | { readonly type: 'string'; readonly default?: string; readonly placeholder?: string }
);

/** Flags by name. `config`, `key`, `json` and `help` are reserved: every command has them. */
export type CommandFlags = Readonly<Record<string, CommandFlag>>;

/** The parsed value of each flag. A flag that is not given and has no default is `undefined`; a boolean is `false`. */
export type FlagValues<F extends CommandFlags> = {
  readonly [Name in keyof F]: FlagValue<F[Name]>;
};

/** The parsed value of one flag. */
export type FlagValue<F extends CommandFlag> = F extends { readonly type: 'boolean' }
  ? boolean
  :
      | (F extends { readonly type: 'integer' } ? number : string)
      | (F extends { readonly default: unknown } ? never : undefined);

/** One call of a command. */
export interface CommandContext<F extends CommandFlags = CommandFlags> extends ToolContext {
  /** The words after the command's name. Their number has been checked. */
  readonly args: readonly string[];
  readonly flags: FlagValues<F>;
  /** Prints a line to stdout while the command runs. With `--json` it prints nothing. */
  print(line: string): void;
  /** Prints a line to stderr. */
  warn(line: string): void;
}

/** A command, as in `ironkeel NAME --config FILE ARGS...`. */
export interface SystemCommand<F extends CommandFlags = CommandFlags> {
  /** The text for `--help`. The list of commands shows its first sentence. */
  readonly description: string;
  /** Lines that `--help` prints as examples: whole command lines, and comments that start with `#`. */
  readonly examples?: readonly string[];
  /** The names of its arguments, written as for a `ClientOperation`. */
  readonly args?: readonly string[];
  readonly flags?: F;
  run(context: CommandContext<F>): Promise<ToolResult>;
}

/** Infers the types of the values in `flags` from their declarations. */
export const defineCommand = <const F extends CommandFlags>(command: SystemCommand<F>): SystemCommand =>
  // The command line parses the flags by these same declarations.
  command as unknown as SystemCommand;
