/**
 * The rule that no command writes over its own input. It is checked before any command runs, and it compares files and
 * not paths, so links and other spellings of a path count too.
 */
import { type Dirent, readdirSync, realpathSync, statSync } from 'node:fs';
import { dirname, extname, join, resolve, sep } from 'node:path';
import type { Command } from 'commander';
import { UsageError } from '../platform/outcome.js';
import { fileChunks } from '../platform/text/file.js';
import { dataExtensions } from '../platform/text/limits.js';

/** The flags that name a file to create or replace. Add the flag of any new output here. */
const fileOutputs: ReadonlySet<string> = new Set([
  '--out',
  '--junit',
  '--dot',
  '--checkpoint',
  '--results',
  '--svg',
  '--export',
]);

/** The flags that name a directory, and the files that they may replace in it. */
const directoryOutputs: Readonly<Record<string, RegExp>> = {
  '--traces': /\.itf\.json$|^violation-\d+\.test\.ts$/,
  '--dump': /\.smt2$/,
};

/** Files that a command reads without being given their names, such as a spec's `.cfg` and a module's imports. */
const sourceName = /(?<!violation-\d+\.test)\.(tla|cfg|[cm]?[jt]s|ya?ml|key|journal)$|plant-seeds\.json$/i;

/** How a report, graph, checkpoint, counterexample or list of results begins. A later run may replace these. */
const outputStart = /^(<\?xml|<!doctype|digraph |IKEXPLOR|\{\s*"(format":\s*"ironkeel-counterexample"|#meta"|job":)|$)/;

/** A word on the command line. */
interface Given {
  /** Empty for an argument. */
  readonly flag: string;
  /** Its name in the help text, such as `file`. */
  readonly placeholder: string;
  readonly text: string;
}

/** A path that cannot be examined is left to the command, which reports why it cannot use it. */
const orElse = <A>(fallback: A, look: () => A): A => {
  try {
    return look();
  } catch {
    return fallback;
  }
};

/** Equal for all names of one regular file. `undefined` for anything else, such as a terminal. */
const identityOf = (path: string): string | undefined =>
  orElse(undefined, () => {
    const stats = statSync(path, { bigint: true });
    return stats.isFile() ? `${stats.dev} ${stats.ino}` : undefined;
  });

const filesIn = (directory: string, name: RegExp): readonly string[] =>
  orElse<readonly Dirent[]>([], () => readdirSync(directory, { withFileTypes: true }))
    .filter((entry) => name.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name));

const givenTo = (command: Command): readonly Given[] => {
  const words = (flag: string, placeholder: string, value: unknown): readonly Given[] =>
    [value].flat().flatMap((text) => (typeof text === 'string' ? [{ flag, placeholder, text }] : []));
  return [
    ...command.registeredArguments.flatMap((argument, i) => words('', argument.name(), command.processedArgs[i])),
    ...command.options.flatMap((option) =>
      words(option.long ?? '', option.flags.split(' ').at(-1) ?? '', command.getOptionValue(option.attributeName())),
    ),
  ];
};

const isOutput = ({ flag }: Given): boolean => fileOutputs.has(flag) || Object.hasOwn(directoryOutputs, flag);

const writtenBy = ({ flag, text }: Given): readonly string[] => {
  const replaced = directoryOutputs[flag];
  if (replaced !== undefined) return filesIn(text, replaced);
  // A checkpoint is written under a temporary name first.
  return flag === '--checkpoint' ? [text, `${text}.part`] : [text];
};

const readBy = ({ flag, placeholder, text }: Given, specs: readonly string[]): readonly string[] => {
  if (flag === '--env') {
    const path = text.includes('=') ? text.slice(text.indexOf('=') + 1) : (process.env[text] ?? '');
    return [path, ...specs.map((spec) => resolve(dirname(spec), path))];
  }
  // A plain word, such as the name of a system, is not a path even if a file has that name.
  if (!/[./\\]/.test(text) && !/file|path|dir|history|journal/.test(placeholder)) return [];
  const directory = identityOf(text) === undefined ? text : dirname(text);
  return [text, ...filesIn(directory, sourceName)];
};

const realPathOf = (path: string): string => orElse(resolve(path), () => realpathSync(path));

const isEarlierOutput = (path: string): boolean =>
  orElse(false, () => {
    const [start = new Uint8Array()] = fileChunks(path);
    return outputStart.test(Buffer.from(start).toString('latin1'));
  });

/** Whether a spec or a module may open the real path `target` by itself, which is known only once it runs. */
const isData = (target: string, inputs: readonly Given[], specs: readonly string[]): boolean => {
  const extension = extname(target).toLowerCase();
  const roots = [...specs.map(dirname), ...inputs.flatMap(({ flag, text }) => (flag === '--data' ? [text] : []))];
  const isOfSpec =
    dataExtensions.includes(extension) && roots.some((root) => target.startsWith(join(realPathOf(root), sep)));
  const isOfModule = extension === '.json' && inputs.some(({ text }) => /\.[cm]?[jt]s(#|$)/.test(text));
  return (isOfSpec || isOfModule) && !isEarlierOutput(target);
};

/** The input that writing `path` would destroy. */
const victimOf = (path: string, output: Given, inputs: readonly Given[]): string | undefined => {
  const identity = identityOf(path);
  if (identity === undefined) return undefined;
  // Resuming from a checkpoint and saving progress to it again is an update, which the user asked for.
  const isUpdate = ({ flag }: Given): boolean =>
    flag === '--resume' && output.flag === '--checkpoint' && path === output.text;
  const read = inputs.filter((input) => !isUpdate(input));
  const specs = read.map(({ text }) => text).filter((text) => /\.tla$/i.test(text));
  const named = read.flatMap((input) => readBy(input, specs)).find((input) => identityOf(input) === identity);
  const target = realPathOf(path);
  // A module can import from any directory, so no source file is replaced, wherever it is.
  return (
    named ??
    (sourceName.test(target) || (fileOutputs.has(output.flag) && isData(target, read, specs)) ? target : undefined)
  );
};

/** Throws a `UsageError` if an output of the parsed `command` is a file that it reads. */
export const refuseToReplaceInput = (command: Command): void => {
  const given = givenTo(command);
  const inputs = given.filter((word) => !isOutput(word));
  for (const output of given.filter(isOutput))
    for (const path of writtenBy(output)) {
      const victim = victimOf(path, output, inputs);
      if (victim !== undefined)
        throw new UsageError(
          `${output.flag} ${output.text} would replace ${victim}, which this command may read. Pass another path to ${output.flag}.`,
        );
    }
};
