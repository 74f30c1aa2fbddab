/** Reads single keys from standard input. */
import { readFileSync } from 'node:fs';
import { E } from '../../spec/prelude.js';

const ctrlC = '\x03';

/** The shell stops a background job that reads its terminal. Only Linux shows whether this process is one. */
const isInBackground = (): boolean => {
  const stat = E.tryCatch(() => readFileSync('/proc/self/stat', 'utf8'), String);
  if (E.isLeft(stat)) return false;
  const [, , group, , , foreground] = stat.right.slice(stat.right.lastIndexOf(')') + 2).split(' ');
  return group !== foreground;
};

/**
 * Calls the handler of each key, and returns the function that stops it. A pasted command must not delete the data, so
 * a key counts only if it arrives alone, or alone on a line.
 */
export const readKeys = (handlers: Readonly<Record<string, () => void>>): (() => void) => {
  const { stdin } = process;
  if (stdin.isTTY && isInBackground()) return () => undefined;
  if (stdin.isTTY) stdin.setRawMode(true);
  const onData = (data: Buffer): void => {
    const key = data.toString().trim();
    if (key.includes(ctrlC)) process.emit('SIGINT', 'SIGINT');
    else if (key.length === 1) handlers[key]?.();
  };
  stdin.on('data', onData).on('error', () => undefined);
  return () => {
    if (stdin.isTTY) stdin.setRawMode(false);
    stdin.off('data', onData).pause();
  };
};
