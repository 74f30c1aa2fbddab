/** `ironkeel compile --monitor --skeleton`: writes the files that the author of a link then edits. */
import { writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { refusalWords } from '../../../host/directories.js';
import { isSystemError } from '../../../host/disk.js';
import { UsageError } from '../../../platform/outcome.js';
import type { GeneratedMonitor } from '../../../tla/monitor/compile.js';

/** A file of the skeleton. One that existed is kept. */
export interface SkeletonFile {
  readonly file: string;
  readonly written: boolean;
}

const create = (file: string, text: string): SkeletonFile => {
  try {
    writeFileSync(file, text, { flag: 'wx' });
    return { file, written: true };
  } catch (error) {
    if (!isSystemError(error)) throw error;
    if (error.code === 'EEXIST') return { file, written: false };
    throw new UsageError(`${file} cannot be written: ${refusalWords(error)}. Make its directory writable.`);
  }
};

/** Writes the link beside the monitor at `path`, and the configuration beside the module in `file`. */
export const writeSkeleton = async (
  file: string,
  libraries: readonly string[],
  path: string,
  monitor: GeneratedMonitor,
): Promise<readonly SkeletonFile[]> => {
  const { skeletonOf } = await import('../../../tla/monitor/skeleton/skeleton.js');
  const { link, config } = skeletonOf(file, libraries, monitor, `./${basename(path).replace(/\.ts$/, '.js')}`);
  return [create(join(dirname(path), 'monitor.ts'), link), create(file.replace(/tla$/, 'cfg'), config)];
};

/** The command's line about a file. */
export const describeSkeleton = ({ file, written }: SkeletonFile): string =>
  written ? `Wrote ${file}, for you to edit.\n` : `Kept ${file}, which exists. Remove it to get a new skeleton.\n`;
