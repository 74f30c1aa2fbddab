/** `ironkeel new`: a project of one's own, with a small system that is complete, its tests and its cluster's file. */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import type { Command } from 'commander';
import { packageRoot, packageVersion } from '../../harness/package-root.js';
import { folderProblem } from '../../host/folder.js';
import { conclude, exitCodes, UsageError } from '../../system/tools/outcome.js';

interface NewFlags {
  readonly from?: string;
  readonly json?: boolean;
}

const template = join(packageRoot, 'templates', 'project');

/** Files that packing leaves out, or reads as its own, have another name in the template. */
const nameInProject: Readonly<Record<string, string>> = { gitignore: '.gitignore' };

/** What npm and a cluster's file both take as a name. */
const isName = (name: string): boolean => /^[a-z0-9][a-z0-9._-]{0,63}$/.test(name);

/** Where npm finds Ironkeel: the packed file, as seen from the project, or the registry. */
const sourceOf = (folder: string, from: string | undefined): string =>
  from === undefined ? `^${packageVersion()}` : `file:${relative(folder, resolve(from)).split(sep).join('/')}`;

const manifest = (name: string, ironkeel: string): string => {
  const own = JSON.parse(readFileSync(join(packageRoot, 'package.json'), 'utf8')) as {
    readonly devDependencies: Readonly<Record<string, string>>;
    readonly overrides: Readonly<Record<string, string>>;
  };
  const tools = ['@types/node', 'typescript', 'vitest'].map((tool) => [tool, own.devDependencies[tool]]);
  const manifestOf = {
    name,
    version: '0.1.0',
    private: true,
    type: 'module',
    scripts: { test: 'tsc && vitest run', simulate: 'ironkeel simulate ./system.ts' },
    dependencies: { ironkeel },
    devDependencies: Object.fromEntries(tools) as object,
    overrides: own.overrides,
  };
  return `${JSON.stringify(manifestOf, undefined, 2)}\n`;
};

const create = async (name: string, flags: NewFlags): Promise<void> => {
  const { from } = flags;
  if (!isName(name))
    throw new UsageError(`"${name}" is not a valid project name. Use lower-case letters, digits, "-", "_" and ".".`);
  // What is not packed is there in a checkout only.
  if (from === undefined && existsSync(join(packageRoot, 'tsconfig.json')))
    throw new UsageError(
      'Ironkeel is running from a source checkout. Run npm pack, and pass the resulting file with --from.',
    );
  const folder = resolve(name);
  const isThere = existsSync(folder);
  const problem = folderProblem(isThere ? folder : '.');
  if (problem !== undefined) throw new UsageError(`Cannot create the directory ${name}: ${problem}.`);
  if (isThere && readdirSync(folder).length > 0)
    throw new UsageError(`The directory ${name} is not empty. Choose another name, or empty it first.`);
  if (from !== undefined && !existsSync(from))
    throw new UsageError(`${from} does not exist. --from takes the Ironkeel package file that npm pack creates.`);
  mkdirSync(folder, { recursive: true });
  const files = readdirSync(template);
  for (const file of files)
    writeFileSync(
      join(folder, nameInProject[file] ?? file),
      readFileSync(join(template, file), 'utf8').replaceAll('NAME', name),
    );
  writeFileSync(join(folder, 'package.json'), manifest(name, sourceOf(folder, from)));
  const json = flags.json === true;
  if (!json)
    process.stdout.write(
      `Created ${name}. Next, run: cd ${name} && npm install && npm test\nThen read its README.md.\n`,
    );
  conclude({ command: 'new', exitCode: exitCodes.ok, json, fields: { name, folder, files: files.length + 1 } });
};

/** Adds `new` to the command line. */
export const registerNew = (program: Command): void => {
  program
    .command('new')
    .argument('<name>', 'name of the project and of its new directory')
    .description('Create a project with a small, complete system and its tests.')
    .option(
      '--from <file>',
      'depend on this Ironkeel package file (from npm pack) instead of the registry; required in a source checkout',
    )
    .option('--json', 'print one JSON object as the last line')
    .action(create);
};
