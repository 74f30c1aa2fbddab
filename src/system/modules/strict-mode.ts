/**
 * Outside strict mode, JavaScript ignores a write to a frozen object. A handler in a CommonJS file could then modify
 * its frozen state, acknowledge the request, and keep nothing of it.
 */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { isModuleNamespaceObject } from 'node:util/types';
import { stopFreezing } from '../../protocol/purity/storable.js';
import { codeUrl } from '../../spec/bundled.js';

const { cache } = createRequire(codeUrl);

const isSloppy = (file: string): boolean =>
  /\.c?js$/.test(file) &&
  !file.includes('node_modules') &&
  !isModuleNamespaceObject(cache[file]?.exports) &&
  !/^['"]use strict['"]/m.test(readFileSync(file, 'utf8'));

/** Runs `load`. If it loads a user's file that is not in strict mode, states are compared instead of frozen. */
export const noticingSloppyFiles = async <A>(load: () => Promise<A>): Promise<A> => {
  const known = new Set(Object.keys(cache));
  const loaded = await load();
  if (Object.keys(cache).some((file) => !known.has(file) && isSloppy(file))) stopFreezing();
  return loaded;
};
