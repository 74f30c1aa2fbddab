/** Locates the command line's caches. */
import { homedir } from 'node:os';
import { join } from 'node:path';

/** The directory of the cache `name`; `undefined` for a user who has no home directory. */
export const cacheDirectory = (name: string): string | undefined => {
  const { IRONKEEL_CACHE_DIR: own, XDG_CACHE_HOME: shared } = process.env;
  try {
    return join(own || join(shared || join(homedir(), '.cache'), 'ironkeel'), name);
  } catch {
    return undefined;
  }
};
