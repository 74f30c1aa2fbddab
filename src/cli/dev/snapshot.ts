/**
 * A copy of a project's sources, from which processes load one build. All nodes thus run the same save, and a node can
 * restart on the last good build while the files are broken. Everything else, such as `node_modules`, is linked.
 */
import { existsSync, mkdirSync, readdirSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, parse, sep } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { ownDirectory } from '../../services/modules/hooks.js';
import { E } from '../../spec/prelude.js';
import type { Sources } from './sources.js';

/** What Node.js looks for in the directories above a module. */
const inherited = ['node_modules', 'package.json'];

const ancestorsOf = (path: string): readonly string[] =>
  dirname(path) === path ? [] : [dirname(path), ...ancestorsOf(dirname(path))];

const targetOf = (path: string): string => E.getOrElse(() => path)(E.tryCatch(() => realpathSync.native(path), String));

/** A copy of Ironkeel would have other classes, and a copy of a link would resolve its imports elsewhere. */
const isCopied = (file: string): boolean =>
  !file.startsWith(fileURLToPath(ownDirectory)) && existsSync(file) && realpathSync(file) === file;

export class Snapshot {
  readonly #root: string;
  /** The files and directories that the copy has in full. A link to one of them leads to its copy. */
  readonly #copies: ReadonlySet<string>;

  /** Writes the copy to the new directory `root`. Inside the project, a test runner would find its tests twice. */
  constructor(root: string, { files, packages }: Sources) {
    this.#root = root;
    const paths = [...files.keys()];
    const copied = paths.filter((path, i) => i === 0 || isCopied(path));
    const common = ancestorsOf(paths[0] as string).find((one) =>
      paths.every((path) => ancestorsOf(path).includes(one)),
    );
    const above = ancestorsOf(common ?? sep);
    const parents = copied.flatMap(ancestorsOf);
    this.#copies = new Set([...copied, ...parents.filter((directory) => !above.includes(directory))]);
    // Through a link to the whole `node_modules`, a workspace package would load from the project's own files.
    const linked = packages.filter((directory) => this.#copies.has(targetOf(directory)));
    const directories = new Set([...parents, ...linked.flatMap(ancestorsOf)]);
    for (const directory of directories) mkdirSync(this.pathOf(directory), { recursive: true });
    for (const file of copied) writeFileSync(this.pathOf(file), files.get(file) as Buffer);
    for (const directory of directories) this.#link(directory, above.includes(directory));
  }

  /** Where the copy has the absolute `path`. */
  pathOf(path: string): string {
    return join(this.#root, path.slice(parse(path).root.length));
  }

  remove(): void {
    rmSync(this.#root, { recursive: true, force: true });
  }

  #link(directory: string, isAbove: boolean): void {
    for (const name of isAbove ? inherited : readdirSync(directory)) {
      const original = join(directory, name);
      const link = this.pathOf(original);
      if (!existsSync(original) || existsSync(link)) continue;
      const target = targetOf(original);
      // Windows lets only administrators link a file. Code that needs that file reports it as missing.
      E.tryCatch(
        () => symlinkSync(this.#copies.has(target) ? this.pathOf(target) : original, link, 'junction'),
        String,
      );
    }
  }
}

/** `text` with the paths of the project in place of those of its snapshots in `parent`, relative where possible. */
export const withProjectPaths = (text: string, parent: string): string => {
  const asUrl = new RegExp(`${RegExp.escape(pathToFileURL(parent).href)}/\\d+(/[^\\s?:)]*)(?:\\?[^\\s:)]*)?`, 'g');
  const asPath = new RegExp(`(?:(?:\\.\\.[\\\\/])*\\.\\.)?${RegExp.escape(parent + sep)}\\d+`, 'g');
  const plain = text.replace(asUrl, (_, path: string) => decodeURIComponent(path)).replace(asPath, '');
  return process.cwd() === sep ? plain : plain.replaceAll(process.cwd() + sep, '');
};
