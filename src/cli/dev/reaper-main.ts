/**
 * The process that cleans up after `ironkeel dev` is killed. A node stops by itself when its parent is gone, but not
 * while it hangs in a user's code. The argument is the temporary directory, and each line of input lists the
 * live processes.
 */
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** The time that the nodes get for a clean stop. */
const graceMs = 2_000;
const pollMs = 50;

const signal = (pid: number, name: 0 | 'SIGKILL'): boolean => {
  try {
    return process.kill(pid, name);
  } catch {
    return false;
  }
};

let pids: readonly number[] = [];

const reap = async (): Promise<void> => {
  for (let waitedMs = 0; waitedMs < graceMs && pids.length > 0; waitedMs += pollMs) {
    await sleep(pollMs);
    // A number that has been free may belong to another process later.
    pids = pids.filter((pid) => signal(pid, 0));
  }
  for (const pid of pids) signal(pid, 'SIGKILL');
  rmSync(process.argv[2] as string, { recursive: true, force: true });
};

// A pipe keeps what was written before its writer died, even if this process had not started by then.
let text = '';
for await (const chunk of process.stdin) {
  const lines = `${text}${chunk}`.split('\n');
  text = lines.pop() ?? '';
  if (lines.length > 0) pids = JSON.parse(lines.at(-1) as string) as readonly number[];
}
await reap();
