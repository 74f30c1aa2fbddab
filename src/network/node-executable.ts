/**
 * Finds Node.js for a child process. In a program that is packaged as one executable, `process.execPath` is that
 * program: it ignores Node's flags, and would run the user's code a second time.
 */
import { existsSync } from 'node:fs';
import { basename, delimiter, isAbsolute, join } from 'node:path';

const isPackaged = (): boolean =>
  'pkg' in process ||
  '__nexe' in process ||
  process.versions.electron !== undefined ||
  process.getBuiltinModule('node:sea').isSea();

/**
 * This process's executable, if it is certainly Node.js. `isPackaged` cannot detect every packager, so the file name is
 * checked too.
 */
export const ownNode = (): string | undefined =>
  /^node(js)?[-.\d]*(\.exe)?$/i.test(basename(process.execPath)) && !isPackaged() ? process.execPath : undefined;

/** `ownNode`, or else Node.js from `PATH`. Throws if a packaged program finds none. */
export const nodeExecutable = (): string => {
  const name = process.platform === 'win32' ? 'node.exe' : 'node';
  const onPath = (process.env.PATH ?? '').split(delimiter).map((directory) => join(directory, name));
  const found = ownNode() ?? onPath.find((path) => isAbsolute(path) && path !== process.execPath && existsSync(path));
  if (found !== undefined || !isPackaged()) return found ?? process.execPath;
  throw new Error(`${process.execPath} is a packaged program, and this feature starts Node.js: add node to PATH`);
};
