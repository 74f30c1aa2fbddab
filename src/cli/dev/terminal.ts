/** What `ironkeel dev` notices of its terminal: single keys, and the end of the `npm run` that started it. */
import { readFileSync } from 'node:fs';
import { E } from '../../spec/prelude.js';

const ctrlC = '\x03';
const launcherPollMs = 500;

/** Only Linux reports these. */
const statusOf = (pid: number): Partial<Record<'name' | 'parent' | 'group' | 'foreground', string | undefined>> => {
  const stat = E.tryCatch(() => readFileSync(`/proc/${pid}/stat`, 'utf8'), String);
  const [, name, rest = ''] = (E.isRight(stat) && /\((.*)\) (.*)/s.exec(stat.right)) || [];
  const [, parent, group, , , foreground] = rest.split(' ');
  return { name, parent, group, foreground };
};

/**
 * Calls `onKey` for each key, and returns the function that stops it. A pasted command must not delete the data, so
 * a key counts only if it arrives alone, or alone on a line.
 */
export const readKeys = (onKey: (key: string) => void): (() => void) => {
  const { stdin } = process;
  const { group, foreground } = statusOf(process.pid);
  // The shell stops a background job that reads its terminal.
  if (stdin.isTTY && group !== foreground) return () => undefined;
  if (stdin.isTTY) stdin.setRawMode(true);
  const onData = (data: Buffer): void => {
    const key = data.toString().trim();
    if (key.includes(ctrlC)) process.emit('SIGINT', 'SIGINT');
    else if (key.length === 1) onKey(key);
  };
  stdin.on('data', onData).on('error', () => undefined);
  return () => {
    if (stdin.isTTY) stdin.setRawMode(false);
    stdin.off('data', onData).pause();
  };
};

/** The processes from npm down to this one. npm runs a script in a shell. */
const launchers = (): string => {
  const { name, parent } = statusOf(process.ppid);
  return name === 'sh' ? `${parent} ${process.ppid}` : String(process.ppid);
};

/** A signal to `npm run dev` or `npx` need not reach this process, which would keep the ports. */
export const onLauncherGone = (handler: () => void): void => {
  if (process.env.npm_lifecycle_event === undefined) return;
  const first = launchers();
  setInterval(() => launchers() !== first && handler(), launcherPollMs).unref();
};
