/** Changes a secret for which the configuration lists a hash or a public key: a password, a token or a key. */
import type { NewSecret } from '../config/credentials.js';
import type { Site } from '../config/site.js';
import { quotedValues, withEntry, withoutEntry } from '../config/yaml-edits.js';
import { assertFree, editConfig, notChanging, refused, type Step, supersede, unfinished, writtenAt } from './change.js';

/** A secret and its entry in the configuration. */
export interface ListedSecret {
  readonly kind: 'password' | 'token' | 'key';
  readonly name: string;
  readonly entry: readonly string[];
  readonly file: string;
  readonly generate: () => NewSecret;
  /** What the configuration lists for the text of a file. */
  readonly listedFor: (text: string) => string | undefined;
}

/** The entry's values and their path, and its limit as text. */
export const entryOf = (site: Site, { kind, entry }: Pick<ListedSecret, 'kind' | 'entry'>) => {
  const only = writtenAt(site, [...entry, 'only']);
  const path = only === undefined ? entry : [...entry, kind];
  const values = [writtenAt(site, path)].flat() as readonly string[];
  return { path, values, only: only === undefined ? undefined : [only].flat().join(', ') };
};

/** `only` is the limit as YAML. */
export const addSecret = (site: Site, secret: ListedSecret, only: string | undefined): Step => {
  const { kind, name, entry, file } = secret;
  assertFree(site.files, file);
  const { text, listed } = secret.generate();
  site.files.add(file, text, 'secret');
  const value = only === undefined ? `"${listed}"` : `{ ${kind}: "${listed}", only: ${only} }`;
  editConfig(site, (config) => withEntry(config, entry, value));
  return { done: `Added the ${kind} ${name}, in ${file}.`, afterwards: `give ${file} to the programs that need it.` };
};

export const renewSecret = (site: Site, secret: ListedSecret): Step => {
  const { kind, name, file } = secret;
  const { path, values } = entryOf(site, secret);
  if (values.length > 1) throw unfinished(`${kind} ${name}`, 'retire');
  const { text, listed } = secret.generate();
  supersede(site.files, file, text, 'secret');
  editConfig(site, (config) => withEntry(config, path, quotedValues([listed, ...values])));
  return {
    done: `Wrote a new ${kind} to ${file}. The old one stays valid.`,
    afterwards: `give ${file} to every program that uses the old ${kind}.`,
    next: 'retire',
  };
};

/** The file decides which value stays, because a list that was edited by hand may have any order. */
export const retireSecret = (site: Site, secret: ListedSecret): Step => {
  const { kind, name, file } = secret;
  const { path, values } = entryOf(site, secret);
  if (values.length === 1) throw notChanging(`${kind} ${name}`);
  const current = site.files.has(file) ? secret.listedFor(site.files.textOf(file).trim()) : undefined;
  if (current === undefined || !values.some((value) => value === current || value.toLowerCase() === current))
    throw refused(`${file} does not hold one of the listed ${kind}s of ${name}. Put the one that stays into that file`);
  editConfig(site, (config) => withEntry(config, path, quotedValues([current])));
  return { done: `Only the ${kind} in ${file} stays valid. A reload ends the connections that use the old one.` };
};

export const revokeSecret = (site: Site, { kind, name, entry, file }: ListedSecret): Step => {
  editConfig(site, (config) => withoutEntry(config, entry));
  supersede(site.files, file, undefined, 'secret');
  return { done: `Revoked the ${kind} ${name}. A reload ends its connections.` };
};
