/** Answers lookups of files and modules from a build's stored files alone. It says "unknown" instead of guessing. */
import { createRequire } from 'node:module';
import { basename, dirname, resolve } from 'node:path';
import type { PinnedFiles } from '../../services/modules/late-require.js';
import { codeUrl } from '../../spec/bundled.js';
import type { BuildModule } from './build.js';
import { type KeptFiles, requireKey } from './kept-files.js';

export const withoutBom = (text: string): string => text.replace(/^\uFEFF/, '');

const { extensions: extensionsOfProcess } = createRequire(codeUrl);

export class FileIndex implements PinnedFiles {
  readonly #modules: readonly BuildModule[];
  readonly #byPath: ReadonlyMap<string | undefined, BuildModule>;
  readonly #parts: KeptFiles[];
  readonly #extensions = new Set<string>();

  constructor(modules: readonly BuildModule[], ...parts: readonly KeptFiles[]) {
    this.#modules = modules;
    this.#byPath = new Map(modules.map((module) => [module.path, module]));
    this.#parts = [...parts];
  }

  add(part: KeptFiles): void {
    this.#parts.push(part);
  }

  /** Notes a file extension that a copy has added to its own `require.extensions`. */
  addExtension(extension: string): void {
    this.#extensions.add(extension);
  }

  /** A file's contents. */
  contentOf(file: string): string | undefined {
    return this.#find(({ texts }) => texts[file]);
  }

  /** A module's text. */
  textOf(file: string): string | undefined {
    const text = this.#byPath.get(file)?.source ?? this.contentOf(file);
    return text && withoutBom(text);
  }

  /** A name ends with a slash for a directory, and with `@` for anything else that is not a file. */
  listingOf(directory: string): readonly string[] | undefined {
    return this.#find(({ listings }) => listings[directory]);
  }

  kindOf(path: string): 'file' | 'directory' | 'absent' | undefined {
    if (this.listingOf(path) !== undefined) return 'directory';
    if (this.contentOf(path) !== undefined) return 'file';
    if (path === dirname(path)) return undefined;
    const names = this.listingOf(dirname(path));
    if (names === undefined) return this.kindOf(dirname(path)) === 'absent' ? 'absent' : undefined;
    const name = basename(path);
    if (names.includes(name)) return 'file';
    if (names.includes(`${name}/`)) return 'directory';
    if (names.includes(`${name}@`)) return undefined;
    // Other systems may ignore case.
    const isAlike = (one: string): boolean => one.replace(/[/@]$/, '').toLowerCase() === name.toLowerCase();
    return process.platform !== 'linux' && names.some(isAlike) ? undefined : 'absent';
  }

  locate(from: string, specifier: string): string | null | undefined {
    const module = this.#byPath.get(from);
    const index = module?.format === 'commonjs' ? module.imports[specifier] : undefined;
    if (typeof index === 'number') return this.#modules[index]?.path;
    const known = this.#find(({ resolved }) => resolved[requireKey(from, specifier)]);
    if (known !== undefined) return known;
    if (/^(\.\.?(\/|$)|\/)/.test(specifier)) return this.#moduleAt(resolve(dirname(from), specifier), specifier);
    const [, name, rest = ''] = /^((?:@[^/]+\/)?\w[^/]*\/)(.*)/.exec(specifier) ?? [];
    const root = name && this.#find(({ resolved }) => resolved[requireKey(from, name)]);
    return root ? this.#moduleAt(resolve(root, rest), specifier) : undefined;
  }

  /** Node's search for a path. A directory with a `package.json` is unknown, and so is a file for another loader. */
  #moduleAt(path: string, specifier: string): string | null | undefined {
    const ofNode = ['.js', '.json', '.node'];
    const added = [...Object.keys(extensionsOfProcess), ...this.#extensions].filter((one) => !ofNode.includes(one));
    const extensions = [...ofNode, ...added];
    const asFile = /(^|\/)\.{0,2}$/.test(specifier) ? [] : ['', ...extensions];
    const inDirectory =
      this.kindOf(path) === 'file' ? [] : ['/package.json', ...extensions.map((one) => `/index${one}`)];
    for (const ending of [...asFile, ...inDirectory]) {
      const kind = this.kindOf(path + ending);
      const isUnknown = ending === '/package.json' || added.some((one) => ending.endsWith(one));
      if (kind === undefined || (kind === 'file' && isUnknown)) return undefined;
      if (kind === 'file') return path + ending;
    }
    return null;
  }

  #find<A>(pick: (part: KeptFiles) => A | undefined): A | undefined {
    for (const part of this.#parts) {
      const found = pick(part);
      if (found !== undefined) return found;
    }
    return undefined;
  }
}
