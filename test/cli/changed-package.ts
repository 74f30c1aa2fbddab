/** The built package with something changed, for tests of commands that must notice. */
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Copies the package into `folder`, with one built file changed; its executable file. */
export const changedPackage = (folder: string, file: string, change: (source: string) => string): string => {
  const copy = join(folder, 'package');
  mkdirSync(copy);
  const options = { recursive: true, filter: (path: string) => !/\.(map|d\.ts)$/.test(path) };
  for (const part of ['bin', 'dist', 'systems', 'package.json']) cpSync(join(root, part), join(copy, part), options);
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
  const path = join(copy, 'dist', file);
  const source = readFileSync(path, 'utf8');
  const changed = change(source);
  if (changed === source) throw new Error(`nothing was changed in ${file}`);
  writeFileSync(path, changed);
  return join(copy, 'bin/ironkeel.js');
};
