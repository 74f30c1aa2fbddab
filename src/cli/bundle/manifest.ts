/** Lists a bundle's input files, and detects whether they have changed since it was built. */
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';

/** The contents of dist/bundle/manifest.json. Paths are relative to dist. */
export interface Manifest {
  /** The bundle's script, and every module of the plain build that went into it. */
  readonly files: readonly string[];
  /** The `contentDigest` of those files at build time. */
  readonly digest: string;
}

/** The chunk of the module `files[index]`. The script repeats it at every use of an import, so it is short. */
export const chunkName = (index: number): string => `m${index}`;

/** A hash of the contents of `files` under `dist`. Throws if one cannot be read. */
export const contentDigest = (dist: string, files: readonly string[]): string => {
  const hash = createHash('sha256');
  for (const file of files) hash.update(readFileSync(`${dist}/${file}`)).update('\0');
  return hash.digest('hex');
};

/** A hash of their sizes and change times. While it stays the same, the contents need not be read again. */
export const metadataDigest = (dist: string, files: readonly string[]): string => {
  const numbers = new Float64Array(2 * files.length);
  for (let i = 0; i < files.length; i++) {
    const { size, ctimeMs } = statSync(`${dist}/${files[i]}`);
    numbers[2 * i] = size;
    numbers[2 * i + 1] = ctimeMs;
  }
  return createHash('sha256').update(numbers).digest('hex');
};
