/** A user's plant may patch Ironkeel's own built files, by the paths that they had in an earlier release. */
import { existsSync } from 'node:fs';
import { join, posix } from 'node:path';
import { pathToFileURL } from 'node:url';
import { packageRoot } from '../../system/modules/package-root.js';
import { movedTo, renamedTo } from './former-paths.js';

const dist = `${pathToFileURL(join(packageRoot, 'dist')).href}/`;

/** The current location of `file` if it is one of Ironkeel's modules, and otherwise `file`. */
export const currentLocation = (file: URL): URL => {
  if (!file.href.startsWith(dist)) return file;
  const path = file.href.slice(dist.length).replace(/\.[jt]s$/, '');
  const moved = (movedTo[posix.dirname(path)] ?? []).map((directory) => `${directory}/${posix.basename(path)}`);
  const candidates = [path, renamedTo[path] ?? path, ...moved].map((one) => new URL(`${one}.js`, dist));
  return candidates.find((url) => existsSync(url)) ?? file;
};
