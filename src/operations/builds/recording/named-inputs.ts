/**
 * Selects the variables and files that a request may read, although the build did not read them while it loaded. The
 * patterns decide only how much is kept: a stored copy that asks for anything else stops its node.
 */
import { dirname } from 'node:path';
import { type BuildModule, isInstalled } from '../build.js';
import { FileKeeper, rootOf } from '../file-keeper.js';
import { mayComputeRequire } from '../further-code.js';
import type { KeptFiles } from '../kept-files.js';

/** The limit on files that are kept only in case. */
const namedBytesMax = 8 * 2 ** 20;

const usesFiles = ({ imports }: BuildModule): boolean =>
  Object.values(imports).some((target) => String(target).startsWith('node:fs'));

const isData = (file: string): boolean => !/\.([cm]?[jt]s|map|md|log)$/.test(file);

/** The data files that the application's source names, and those of the packages that read files. */
export const namedFiles = (modules: readonly BuildModule[]): KeptFiles => {
  const keeper = new FileKeeper();
  const own = modules.filter(({ path, format }) => !isInstalled(path) && format !== 'json');
  const files: string[] = [];
  if (modules.some(usesFiles) || own.some(mayComputeRequire))
    for (const { path = '', source } of own)
      files.push(...keeper.named(source, [...new Set([dirname(path), rootOf(path), process.cwd()])]));
  const readers = modules.filter((module) => isInstalled(module.path) && usesFiles(module));
  for (const root of new Set(readers.map(({ path = '' }) => rootOf(path)))) files.push(...keeper.list(root, true));
  for (const file of files.filter(isData)) keeper.keep(file, namedBytesMax);
  return keeper.kept;
};

/** Whether the source names a variable. A prefix such as `'FEE_'` in the application names all that start with it. */
export const variableNamer = (modules: readonly BuildModule[]): ((name: string) => boolean) => {
  const names = new Set<string>();
  const prefixes = new Set<string>();
  for (const { path, source } of modules) {
    for (const [, name = ''] of source.matchAll(/\benv(?:\??\.|(?:\?\.)?\[['"`])(\w+)/g)) names.add(name);
    if (isInstalled(path)) continue;
    for (const [word] of source.matchAll(/\b[A-Za-z]\w+\b/g)) (word.endsWith('_') ? prefixes : names).add(word);
  }
  return (name) => names.has(name) || [...prefixes].some((prefix) => name.startsWith(prefix));
};
