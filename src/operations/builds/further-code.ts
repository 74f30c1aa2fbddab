/**
 * Collects the code that a build can require beyond its modules, such as a library's locales. The patterns here decide
 * only how much is kept: a stored copy that asks for anything else stops its node.
 */
import { hash } from 'node:crypto';
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { ownPackage } from '../../services/modules/hooks.js';
import { type BuildModule, buildBytesMax, canRequire, isInstalled } from './build.js';
import { FileIndex } from './file-index.js';
import { FileKeeper, orUnknown, rootOf } from './file-keeper.js';
import { type KeptFiles, requireKey } from './kept-files.js';

const literalRequire = /require(?:\$\d+)?\(\s*(['"`])([^'"`$\n]+)\1\s*\)/g;
const otherRequire = /(?<!typeof |\w)require\b(?!\(\s*(['"`])[^'"`$\n]+\1\s*\)| \w|\.main\b)|createRequire/;
const packagePrefix = /['"`]((?:@[\w.-]+\/)?\w[\w.-]*)\/[\w./-]*(?:['"]\s*\+|\$\{)/g;

export const requiredIn = (source: string): readonly string[] =>
  [...source.matchAll(literalRequire)].map((match) => match[2] as string);

/** The literal names that a module passes to a result of `createRequire` which is not called `require`. */
const requiredByAlias = (source: string): readonly string[] => {
  if (!source.includes('createRequire(')) return [];
  const aliases = [...source.matchAll(/\b(\w+)\s*=\s*(?:\w+\.)?createRequire\(/g)].map((match) => match[1]);
  const callee = ['createRequire\\([^()]*\\)', ...aliases].join('|');
  const calls = new RegExp(`(?<![\\w.])(?:${callee})\\(\\s*(['"])([^'"\\n]+)\\1\\s*\\)`, 'g');
  return [...source.matchAll(calls)].map((match) => match[2] as string);
};

/** Whether a module may require a name that its text does not spell out. */
export const mayComputeRequire = (module: BuildModule): boolean =>
  canRequire(module) && otherRequire.test(module.source);

/** The file that Node finds now; `null` if there is none, and `undefined` for any other failure. */
export const resolveNow = (from: string, specifier: string): string | null | undefined => {
  try {
    return createRequire(from).resolve(specifier);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'MODULE_NOT_FOUND' ? null : undefined;
  }
};

interface Manifest {
  readonly version?: string;
  readonly exports?: unknown;
  readonly dependencies?: object;
  readonly peerDependencies?: object;
}

export const manifestIn = (root: string): Manifest =>
  orUnknown((): Manifest => Object(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')))) ?? {};

/** The directory of the package `name`, as the file `from` would find it. */
export const installedAt = (from: string, name: string): string | undefined => {
  const directories = orUnknown(() => createRequire(from).resolve.paths(name));
  const directory = directories?.find((one) => existsSync(join(one, name, 'package.json')));
  return directory && realpathSync(join(directory, name));
};

/** The application's own JSON files are data. They may differ between nodes, so they are part of the recording. */
const isCode = (file: string): boolean => /\.c?js$/.test(file) || (isInstalled(file) && file.endsWith('.json'));

export interface FurtherCode {
  readonly kept: KeptFiles;
  readonly bytes: number;
  /** They depend on no directory, so that equal installations get equal IDs. */
  readonly digests: readonly string[];
}

class Collector {
  readonly keeper = new FileKeeper();
  readonly digests: string[] = [];
  readonly #index: FileIndex;
  readonly #packages = new Set<string>();

  constructor(modules: readonly BuildModule[]) {
    this.#index = new FileIndex(modules, this.keeper.kept);
  }

  /** For a module that the build reaches by literal names. */
  addReached(file: string, source: string): void {
    if (otherRequire.test(source)) {
      if (isInstalled(file)) this.#addPackage(rootOf(file));
      else for (const named of this.keeper.named(source, [dirname(file)])) this.#addFile(named, true);
      for (const [, name = ''] of source.matchAll(packagePrefix)) this.#addPrefixed(file, name);
    }
    this.#addRequired(file, [...requiredIn(source), ...requiredByAlias(source)]);
  }

  #addRequired(from: string, specifiers: readonly string[]): void {
    for (const specifier of specifiers) {
      if (isBuiltin(specifier) || ownPackage.test(specifier)) continue;
      const known = this.#index.locate(from, specifier);
      const target = known === undefined ? resolveNow(from, specifier) : known;
      if (known === undefined && target !== undefined) this.keeper.kept.resolved[requireKey(from, specifier)] = target;
      if (target) this.#addFile(target, true);
    }
  }

  #addFile(file: string, isReached: boolean): string | undefined {
    if (!isCode(file) || this.#index.textOf(file) !== undefined) return undefined;
    // Above the limit the build is open, and the rest of its code is not needed.
    const text = this.keeper.keep(file, this.keeper.bytes > buildBytesMax ? 0 : Infinity);
    if (text === undefined) return undefined;
    // Some installers write their paths into package.json.
    if (basename(file) !== 'package.json') this.digests.push(hash('sha256', `${basename(file)}\n${text}`));
    if (isReached && !file.endsWith('.json')) this.addReached(file, text);
    return text;
  }

  /** A package's scripts may require tools that only some installations have. Only its dependencies are followed. */
  #addPackage(root: string): void {
    if (this.#packages.has(root)) return;
    this.#packages.add(root);
    const { version, dependencies, peerDependencies } = manifestIn(root);
    // The version stands for the binaries of an addon, which differ between platforms.
    this.digests.push(`${basename(root)} ${version}`);
    const declared = Object.keys({ ...dependencies, ...peerDependencies });
    const isDeclared = (specifier: string): boolean =>
      specifier.startsWith('.') || declared.some((name) => `${specifier}/`.startsWith(`${name}/`));
    const texts = this.keeper.list(root, true).map((file) => [file, this.#addFile(file, false)] as const);
    for (const [file, text = ''] of texts) this.#addRequired(file, requiredIn(text).filter(isDeclared));
  }

  /** For a call such as `require('dayjs/locale/' + name)`. */
  #addPrefixed(from: string, name: string): void {
    const root = installedAt(from, name);
    if (root === undefined || ownPackage.test(name)) return;
    // With "exports", a specifier is not a path.
    if (manifestIn(root).exports !== undefined) return;
    this.keeper.kept.resolved[requireKey(from, `${name}/`)] = root;
    this.#addPackage(root);
  }
}

export const furtherCodeOf = (modules: readonly BuildModule[]): FurtherCode => {
  const collector = new Collector(modules);
  for (const { path = '', source } of modules.filter(canRequire)) collector.addReached(path, source);
  return { kept: collector.keeper.kept, bytes: collector.keeper.bytes, digests: collector.digests.sort() };
};
