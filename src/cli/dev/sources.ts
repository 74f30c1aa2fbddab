/** Reads the files of a project, and notices saves. */
import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import { moduleInputs } from '../../tools/campaign/module-files.js';

/** The project at one moment. */
export interface Sources {
  /** By absolute path. The entry comes first. */
  readonly files: ReadonlyMap<string, Buffer>;
  readonly digest: string;
}

/** The code also names the files that it writes, such as a log. Watching those would reload it forever. */
const sourceName = /\.(?:[cm]?[jt]s|json|tla|cfg|ya?ml|env)$/;

/** Polling also works on network and container mounts, and with editors that replace a file. */
const pollMs = 50;

/** `entry` and the sources that it names. Throws if one cannot be read. */
export const readSources = (entry: string): Sources => {
  const files = new Map<string, Buffer>();
  const hash = createHash('sha256');
  for (const { file, bytes } of moduleInputs(entry)) {
    if (file !== undefined && file !== entry && !sourceName.test(file)) continue;
    if (file !== undefined) files.set(file, bytes);
    hash.update(`${file} ${bytes.length} `).update(bytes);
  }
  return { files, digest: hash.digest('hex') };
};

const stampOf = (path: string): string => {
  try {
    const { ino, size, ctimeMs } = statSync(path);
    return `${ino} ${size} ${ctimeMs}`;
  } catch {
    return '';
  }
};

/** A directory changes when a file appears that an import has been missing. */
const pathsOf = ({ files }: Sources): readonly string[] => [
  ...new Set([...files.keys()].flatMap((file) => [file, dirname(file)])),
];

/** Calls `onChange` whenever the contents differ from the last ones. Returns the function that stops watching. */
export const watchSources = (entry: string, first: Sources, onChange: (sources: Sources) => void): (() => void) => {
  let current = first;
  let paths = pathsOf(first);
  let seen = '';
  let read = '';
  const timer = setInterval(() => {
    const stamp = paths.map(stampOf).join();
    // An editor may truncate a file before it writes it, so the files must be unchanged for one period.
    const isDue = stamp === seen && stamp !== read;
    seen = stamp;
    if (!isDue) return;
    read = stamp;
    const before = current;
    try {
      current = readSources(entry);
    } catch {
      // The entry is gone, perhaps only for a moment. Its return changes the stamp.
      return;
    }
    paths = pathsOf(current);
    if (current.digest !== before.digest) onChange(current);
  }, pollMs);
  return () => clearInterval(timer);
};
