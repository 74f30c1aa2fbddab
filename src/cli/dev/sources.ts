/** Reads the files of a project, and notices saves. */
import { createHash } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { moduleInputs } from '../../tools/campaign/module-files.js';
import { type LoadedFiles, stampOf } from './loaded-files.js';

/** The project at one moment. */
export interface Sources {
  /** By absolute path. The entry comes first. */
  readonly files: ReadonlyMap<string, Buffer>;
  /** The directories of the imported packages, as their importers find them. That of a linked package is the link. */
  readonly packages: readonly string[];
  /** Stands for the code that is not among `files`, such as the versions of the installed packages. */
  readonly outside: string;
  readonly digest: string;
}

/** The code also names the files that it writes, such as a log. Watching those would reload it forever. */
const sourceName = /\.(?:[cm]?[jt]s|json|tla|cfg|ya?ml|env)$/;

/** Polling also works on network and container mounts, and with editors that replace a file. */
const pollMs = 50;

/** `entry` and the sources that it names. `updates` counts the changes of other files. Throws if one cannot be read. */
export const readSources = (entry: string, updates = 0): Sources => {
  const files = new Map<string, Buffer>();
  const packages: string[] = [];
  const outside = new Set([`${updates} updates`]);
  const roots = new Set([entry]);
  for (const root of roots) {
    if (files.has(root)) continue;
    for (const { file, bytes } of moduleInputs(root, (manifest) => packages.push(dirname(manifest)))) {
      if (file === undefined) outside.add(`${packages.at(-1)} ${bytes}`);
      else if (file === entry || sourceName.test(file)) {
        files.set(file, bytes);
        // A linked file resolves its imports from its target.
        roots.add(realpathSync.native(file));
      }
    }
  }
  const hash = createHash('sha256').update([...outside].join());
  for (const [file, bytes] of files) hash.update(`${file} ${bytes.length} `).update(bytes);
  return { files, packages: [...new Set(packages)], outside: [...outside].join(), digest: hash.digest('hex') };
};

/** A running node keeps what it has read of its packages, so they count as settings too. */
export const settingsDigest = ({ files, outside }: Sources): string => {
  const hash = createHash('sha256').update(outside);
  for (const [file, bytes] of files)
    if (!/\.[cm]?[jt]s$/.test(file)) hash.update(`${file} ${bytes.length} `).update(bytes);
  return hash.digest('hex');
};

/** A directory changes when a file or a package appears that an import has been missing. */
const pathsOf = ({ files, packages }: Sources): readonly string[] => [
  ...[...files.keys()].flatMap((file) => [file, dirname(file)]),
  ...[...new Set([...files.keys()].map(dirname))].flatMap((directory) =>
    ['node_modules', 'package.json'].map((name) => join(directory, name)),
  ),
  ...packages.map((directory) => join(directory, 'package.json')),
];

/** Calls `onChange` whenever the contents differ from the last ones. Returns the function that stops watching. */
export const watchSources = (
  entry: string,
  first: Sources,
  loaded: LoadedFiles,
  onChange: (sources: Sources) => void,
): (() => void) => {
  let current = first;
  // A path stays after its file is gone, because a generator deletes its directory before it writes it again.
  const paths = new Set(pathsOf(first));
  let updates = 0;
  let seen = '';
  let read = '';
  const timer = setInterval(() => {
    if (loaded.check()) updates++;
    const stamp = [updates, ...paths.values().map(stampOf)].join();
    // An editor may truncate a file before it writes it, so the files must be unchanged for one period.
    const isDue = stamp === seen && stamp !== read;
    seen = stamp;
    if (!isDue) return;
    read = stamp;
    const before = current;
    try {
      current = readSources(entry, updates);
    } catch {
      // The entry is gone, perhaps only for a moment. Its return changes the stamp.
      return;
    }
    for (const path of pathsOf(current)) paths.add(path);
    if (current.digest !== before.digest) onChange(current);
  }, pollMs);
  return () => clearInterval(timer);
};
