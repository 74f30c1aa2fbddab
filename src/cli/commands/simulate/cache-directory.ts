/** Where the command line keeps what it can compute again. */
import { homedir } from 'node:os';
import { join } from 'node:path';

/** The directory of the self-test cache; `undefined` for a user who has no home directory. */
export const selfTestDirectory = (): string | undefined => {
  const { IRONKEEL_CACHE_DIR: own, XDG_CACHE_HOME: shared } = process.env;
  try {
    return join(own || join(shared || join(homedir(), '.cache'), 'ironkeel'), 'self-tests');
  } catch {
    return undefined;
  }
};
