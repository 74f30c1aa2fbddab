/** `ironkeel new`: creates a project with a small, complete system, its tests and a cluster configuration. */

import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type Command, Option } from 'commander';
import { directoryProblem } from '../../host/directories.js';
import { conclude, exitCodes, UsageError } from '../../platform/outcome.js';
import { packageRoot } from '../../platform/package-root.js';
import { problemText } from '../../platform/problem.js';
import { dependencyFor } from './new/dependency.js';

interface NewFlags {
  readonly template: Template;
  readonly from?: string;
  readonly json?: boolean;
}

const templates = {
  replicated: { directory: 'replicated', system: './system.ts', summary: 'a service that an engine replicates' },
  layers: { directory: 'project', system: './system.ts', summary: 'a spec, a protocol and host code' },
  handlers: { directory: 'handlers', system: './system.ts', summary: 'a protocol as event handlers' },
  monitored: { directory: 'monitored', system: './system.ts', summary: 'a protocol with a proof that nodes check' },
  pluscal: { directory: 'pluscal', system: './Counter.tla', summary: 'a Modular PlusCal spec' },
} as const;

type Template = keyof typeof templates;

/** A template that lacks one of these files gets that of `layers`. */
const commonFiles = ['cluster.yaml', 'gitignore', 'tsconfig.json'];

/** The path of each file of a template, by its name. */
const filesOf = (template: Template): ReadonlyMap<string, string> => {
  const directoryOf = (one: Template): string => join(packageRoot, 'templates', templates[one].directory);
  const own = readdirSync(directoryOf(template));
  const sourceOf = (file: string): string => join(directoryOf(own.includes(file) ? template : 'layers'), file);
  return new Map([...commonFiles, ...own].map((file) => [file, sourceOf(file)]));
};

const templateHelp = Object.entries(templates)
  .map(([name, { summary }]) => `${name}: ${summary}`)
  .join('; ');

/** npm omits or interprets these files when it packs, so the template stores them under other names. */
const nameInProject: Readonly<Record<string, string>> = { gitignore: '.gitignore' };

/** Whether `name` is valid both as an npm package name and as a cluster name. */
const isName = (name: string): boolean => /^[a-z0-9][a-z0-9._-]{0,63}$/.test(name);

const bundle = 'rolldown system.ts --file dist/service.mjs --platform node --external ironkeel --sourcemap';

const manifest = (name: string, ironkeel: string, template: Template): string => {
  const { system } = templates[template];
  const isBundled = template === 'replicated';
  const isProved = template === 'monitored';
  const own = JSON.parse(readFileSync(join(packageRoot, 'package.json'), 'utf8')) as {
    readonly engines: Readonly<Record<string, string>>;
    readonly devDependencies: Readonly<Record<string, string>>;
    readonly overrides: Readonly<Record<string, string>>;
  };
  const names = [
    '@types/node',
    ...(isBundled ? ['rolldown'] : []),
    'typescript',
    'vitest',
    ...(isProved || isBundled ? ['z3-solver'] : []),
  ];
  const tools = names.map((tool) => [tool, own.devDependencies[tool]]);
  const manifestOf = {
    name,
    version: '0.1.0',
    private: true,
    type: 'module',
    engines: own.engines,
    scripts: {
      dev: 'ironkeel dev',
      test: `tsc && ${isProved ? `ironkeel prove ${system} && ` : ''}vitest run`,
      check: `ironkeel check ${system}`,
      simulate: `ironkeel simulate ${system}`,
      ...(isBundled && { prove: `ironkeel prove ${system}`, bundle }),
    },
    dependencies: { ironkeel },
    devDependencies: Object.fromEntries(tools) as object,
    overrides: own.overrides,
  };
  return `${JSON.stringify(manifestOf, undefined, 2)}\n`;
};

const create = async (name: string, flags: NewFlags): Promise<void> => {
  const { from, template } = flags;
  if (!isName(name))
    throw new UsageError(`"${name}" is not a valid project name. Use lower-case letters, digits, "-", "_" and ".".`);
  const folder = resolve(name);
  const isThere = existsSync(folder);
  const problem = directoryProblem(isThere ? folder : '.');
  if (problem !== undefined) throw new UsageError(`Cannot create the directory ${name}: ${problemText(problem)}.`);
  if (isThere && readdirSync(folder).length > 0)
    throw new UsageError(`The directory ${name} is not empty. Choose another name, or empty it first.`);
  const dependency = dependencyFor(folder, from);
  mkdirSync(folder, { recursive: true });
  const files = filesOf(template);
  for (const [file, source] of files)
    writeFileSync(join(folder, nameInProject[file] ?? file), readFileSync(source, 'utf8').replaceAll('NAME', name));
  writeFileSync(join(folder, 'package.json'), manifest(name, dependency, template));
  const json = flags.json === true;
  if (!json)
    process.stdout.write(
      `Created ${name}. Next, run: cd ${name} && npm install && npm test\nThen start its cluster with npm run dev, and read its README.md.\n`,
    );
  conclude({
    command: 'new',
    exitCode: exitCodes.ok,
    json,
    fields: { name, folder, files: files.size + 1, template, dependency },
  });
};

/** Adds `new` to the command line. */
export const registerNew = (program: Command): void => {
  program
    .command('new')
    .argument('<name>', 'name of the project and of its new directory')
    .description('Create a project with a small service, or another kind of system, and its tests.')
    .addOption(new Option('--template <name>', templateHelp).choices(Object.keys(templates)).default('replicated'))
    .option(
      '--from <file>',
      'depend on this Ironkeel package file or git URL (default: the Ironkeel that runs this command)',
    )
    .option('--json', 'print one JSON object as the last line')
    .action(create);
};
