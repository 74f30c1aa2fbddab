/**
 * Clients load the cluster's code too. While `ironkeel dev` cannot run the saved code, it leaves a note beside the
 * configuration, which sends them to the build that still serves.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { E } from '../../spec/prelude.js';

/** The note for the configuration `config`. It holds the path of that build's configuration. */
export const lastGoodNote = (config: string): string =>
  join(dirname(config), '.ironkeel', 'dev', `${basename(config)}.last-good`);

/** The configuration that a client of `config` loads. */
export const clientConfigFor = (config: string): string => {
  const note = lastGoodNote(config);
  if (!existsSync(note)) return config;
  const named = E.tryCatch(() => {
    const path = readFileSync(note, 'utf8');
    // A killed command leaves its note. Another user could then put code at that temporary path.
    const owners = [path, note].map((file) => statSync(file).uid);
    return owners.every((owner) => owner === (process.getuid?.() ?? owner)) ? path : config;
  }, String);
  return E.isRight(named) ? named.right : config;
};
