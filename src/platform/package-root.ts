/** Locates the package's root, from both built files and sources. */

import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { codeUrl, isBundled } from '../spec/bundled.js';

const findRoot = (): string => {
  // The search starts above `src`, which has a `package.json` of its own in the build.
  let at = resolve(fileURLToPath(codeUrl), '../../..');
  // A bundled client loads this module, but never uses the root.
  while (!isBundled && !existsSync(join(at, 'package.json'))) {
    const up = dirname(at);
    if (up === at) throw new Error('the package.json of ironkeel is missing');
    at = up;
  }
  return at;
};

/** The package's root directory. */
export const packageRoot = findRoot();

/** The command line's executable file. */
export const binFile = join(packageRoot, 'bin', 'ironkeel.js');

/** The version in package.json. */
export const packageVersion = (): string => {
  const parsed: unknown = JSON.parse(readFileSync(join(packageRoot, 'package.json'), 'utf8'));
  return String((parsed as { readonly version?: unknown }).version);
};
