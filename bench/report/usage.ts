/** CPU time and memory of processes, from Linux's /proc. */
import { readdirSync, readFileSync } from 'node:fs';

/** Linux reports CPU time in hundredths of a second. */
const tickMs = 10;

/** The sum of two adjacent fields of /proc/PID/stat, from the field `first` on, as proc(5) numbers them. */
const timesMs = (pid: number | 'self' | undefined, first: number): number => {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fromThird = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return tickMs * (Number(fromThird[first - 3]) + Number(fromThird[first - 2]));
};

/** User and system time of all threads of a running process, and of its children that have exited. */
export const cpuMsOf = (pid: number | undefined): number => timesMs(pid, 14) + timesMs(pid, 16);

/** The same with the children that still run. */
export const familyCpuMs = (pid: number | undefined): number => {
  const children = (): string => readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
  // A child that exits between two readings moves its time to the parent, and would count twice or not at all.
  for (;;) {
    const before = children();
    try {
      const sum = (before.match(/\d+/g) ?? []).reduce((ms, child) => ms + cpuMsOf(Number(child)), cpuMsOf(pid));
      if (children() === before) return sum;
    } catch (error) {
      if (children() === before) throw error;
    }
  }
};

/** The time of a process's running threads, to the nanosecond. */
export const threadsCpuMs = (pid: number | undefined): number => {
  const threadMs = (thread: string): number => {
    try {
      return Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'), 10) / 1e6;
    } catch (error) {
      // Only a thread other than the main one may end at any time.
      if (thread === String(pid)) throw error;
      return 0;
    }
  };
  return readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => sum + threadMs(thread), 0);
};

/** User and system time of this process's children that have exited. */
export const childrenCpuMs = (): number => timesMs('self', 16);

/** Resident memory in MB of 10^6 bytes. */
export const residentMbOf = (pid: number | undefined): number =>
  (1024 * Number(/VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1])) / 1e6;
