/** Tests of processes and packages create and delete tens of thousands of files, which is much faster in memory. */
import { existsSync, readFileSync, statfsSync } from 'node:fs';

const directory = '/dev/shm';
const freeBytesMin = 4 * 2 ** 30;

/** A directory in memory that has room for the tests' files and lets programs run, if the machine has one. */
export const memoryDirectory = (): string | undefined => {
  if (!existsSync('/proc/mounts')) return undefined;
  const mounts = readFileSync('/proc/mounts', 'utf8').split('\n');
  const mount = mounts.findLast((line) => line.includes(` ${directory} `));
  if (mount === undefined || !mount.includes(' tmpfs rw') || mount.includes('noexec')) return undefined;
  const { bavail, bsize } = statfsSync(directory);
  return bavail * bsize >= freeBytesMin ? directory : undefined;
};
