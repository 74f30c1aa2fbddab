/** The memory that the operating system allows this process, and how much of it is in use. */
import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';

/** A file's text. It is empty if the file is absent or unreadable. */
type ReadText = (path: string) => string;

const readText: ReadText = (path) => {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
};

const lowestOf = (limits: readonly (string | number | undefined)[]): number =>
  Math.min(...limits.map((limit) => (Number(limit) > 0 ? Number(limit) : Infinity)));

/**
 * The lowest limit of this process's cgroup and its ancestors, or `Infinity`. Node's own figure, `reportedBytes`, is
 * not enough: it misses the ancestors, and under cgroup v1 it may be a reservation, which limits nothing.
 */
export const containerBytes = (
  read: ReadText = readText,
  reportedBytes: number = process.constrainedMemory(),
): number => {
  const membership = read('/proc/self/cgroup');
  const pathInV1 = /^\d+:(?:\w+,)*memory(?:,\w+)*:(.*)/m.exec(membership)?.[1];
  const names = (pathInV1 ?? /^0::(.*)/m.exec(membership)?.[1] ?? '').split('/');
  const root = pathInV1 === undefined ? '/sys/fs/cgroup' : '/sys/fs/cgroup/memory';
  const onEachLevel = (file: string): readonly string[] =>
    names.map((_, i) => read(`${root}${names.slice(0, i + 1).join('/')}/memory.${file}`));
  if (pathInV1 === undefined) return lowestOf([reportedBytes, ...onEachLevel('max'), ...onEachLevel('high')]);
  const isReservation = onEachLevel('soft_limit_in_bytes').map(Number).includes(reportedBytes);
  return lowestOf([
    isReservation ? Infinity : reportedBytes,
    ...onEachLevel('limit_in_bytes'),
    // This one covers the ancestors that a container cannot see.
    ...onEachLevel('stat').map((text) => /^hierarchical_memory_limit (\d+)/m.exec(text)?.[1]),
  ]);
};

/** The memory of this process's container, or else of its machine. */
export const machineBytes = (): number => lowestOf([containerBytes(), totalmem()]);

let lastResidentBytes = 0;

/** The resident memory of this process. If the measurement fails, the result is the previous one. */
export const residentBytes = (): number => {
  try {
    lastResidentBytes = process.memoryUsage.rss();
  } catch {
    // On Linux it opens a file, which fails while the process has no free descriptor.
  }
  return lastResidentBytes;
};
