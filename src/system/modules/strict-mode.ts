/**
 * Outside strict mode, JavaScript ignores a write to a frozen object. A handler in a CommonJS file could then modify
 * its frozen state, acknowledge the request, and keep nothing of it.
 */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { isModuleNamespaceObject } from 'node:util/types';
import { stopFreezing } from '../../protocol/purity/storable.js';
import { noteUserCode } from '../../protocol/purity/user-code.js';
import { codeUrl } from '../../spec/bundled.js';

const { cache } = createRequire(codeUrl);

const lacksStrictMode = (file: string): boolean =>
  /\.c?js$/.test(file) &&
  !isModuleNamespaceObject(cache[file]?.exports) &&
  !/^['"]use strict['"]/m.test(readFileSync(file, 'utf8'));

const isSloppy = (file: string): boolean => !file.includes('node_modules') && lacksStrictMode(file);

/** A user's module may be the first to load Ironkeel's codec, which never gets a state. */
const ownLibraries = /node_modules.(msgpackr-extract|node-gyp-build-optional-packages)\b/;

/** Runs `load`. If it loads a user's file that is not in strict mode, states are compared instead of frozen. */
export const noticingSloppyFiles = async <A>(load: () => Promise<A>): Promise<A> => {
  const known = new Set(Object.keys(cache));
  const loaded = await load();
  const added = Object.keys(cache).filter((file) => !known.has(file));
  if (added.some(isSloppy)) stopFreezing();
  else noteUserCode({ nonStrict: added.find((file) => !ownLibraries.test(file) && lacksStrictMode(file)) });
  return loaded;
};
