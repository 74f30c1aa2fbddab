/** Reads the files and directory listings that a build keeps. What it cannot read stays unknown to a stored copy. */
import { isUtf8 } from 'node:buffer';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve, sep } from 'node:path';
import { identityFileName } from '../../node/storage/identity.js';
import { E } from '../../spec/prelude.js';
import { isInstalled } from './build.js';
import { type KeptFiles, noFiles } from './kept-files.js';

const entriesMax = 20_000;
const skipped = /^(\..*|node_modules|tests?|__tests__)$/;

export const orUnknown = <A>(read: () => A): A | undefined => E.getOrElseW(() => undefined)(E.tryCatch(read, String));

/** The directory of the package or the project that holds `file`. */
export const rootOf = (file: string): string => {
  for (let at = dirname(file); at !== dirname(at); at = dirname(at)) {
    const isRoot = isInstalled(file)
      ? /node_modules[\\/](@[^\\/]+[\\/])?[^\\/@][^\\/]*$/.test(at)
      : existsSync(join(at, 'package.json'));
    if (isRoot) return at;
  }
  return dirname(file);
};

export class FileKeeper {
  readonly kept: KeptFiles = noFiles();
  bytes = 0;
  #entries = 0;

  /** Keeps a text file, unless the total would exceed `bytesMax`. Returns its text if it is new. */
  keep(file: string, bytesMax: number): string | undefined {
    if (file in this.kept.texts) return undefined;
    const stats = orUnknown(() => statSync(file));
    if (!stats?.isFile() || this.bytes + stats.size > bytesMax) return undefined;
    const bytes = orUnknown(() => readFileSync(file));
    if (bytes === undefined || !isUtf8(bytes)) return undefined;
    this.bytes += bytes.length;
    this.kept.texts[file] = bytes.toString();
    return this.kept.texts[file];
  }

  /** Keeps the listing of `directory`, and returns its files. With `isDeep`, that includes its subdirectories. */
  list(directory: string, isDeep: boolean): readonly string[] {
    if (this.#entries > entriesMax) return [];
    const names = this.kept.listings[directory] ?? this.#read(directory);
    // A node's data directory changes all the time, and holds the other builds.
    if (names === undefined || names.includes(identityFileName)) return [];
    this.kept.listings[directory] = names;
    return names.flatMap((name) => {
      if (name.endsWith('@') || skipped.test(name.replace(/\/$/, ''))) return [];
      if (!name.endsWith('/')) return [join(directory, name)];
      return isDeep ? this.list(join(directory, name.slice(0, -1)), true) : [];
    });
  }

  /**
   * The files that the string literals of `source` name, relative to `bases`. A named directory counts with all its
   * files, and the start of a computed path with the files that begin like it.
   */
  named(source: string, bases: readonly string[]): readonly string[] {
    for (const base of bases) this.list(base, false);
    const literals = source.matchAll(/['"`]([\w@./-]{1,200})(?=(['"]\s*\+|\$\{)|['"`])/g);
    return [...literals].flatMap(([, text = '', computed]) =>
      bases.flatMap((base) => this.#filesAt(resolve(base, text), base, computed !== undefined && text.includes('/'))),
    );
  }

  #filesAt(path: string, base: string, isPrefix: boolean): readonly string[] {
    const around = dirname(base) === dirname(dirname(base)) ? base : dirname(base);
    const isNear = (path + sep).startsWith(around + sep) && !/[\\/]node_modules$/.test(path);
    const stats = orUnknown(() => statSync(path, { throwIfNoEntry: false }));
    if (stats?.isDirectory()) {
      // '..' or './/' would otherwise stand for the whole project.
      const isAround = (base + sep).startsWith(path + sep);
      return isNear && (isPrefix || !isAround) ? this.list(path, !isAround) : [];
    }
    const beside = isNear && (isPrefix || stats || path.includes('.')) ? this.list(dirname(path), false) : [];
    if (stats?.isFile()) return [path];
    const siblings = dirname(path) === base ? this.list(base, false) : beside;
    return siblings.filter((file) => (isPrefix ? file.startsWith(path) : file.replace(/\.\w+$/, '') === path));
  }

  #read(directory: string): readonly string[] | undefined {
    const entries = orUnknown(() => readdirSync(directory, { withFileTypes: true }));
    this.#entries += entries?.length ?? 0;
    return entries?.map((one) => one.name + (one.isFile() ? '' : one.isDirectory() ? '/' : '@'));
  }
}
