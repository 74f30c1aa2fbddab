/**
 * The administrators with which a cluster was bootstrapped, for systems in which they are a cluster-wide setting. A
 * node needs them after the configuration has changed, because they decide what old log entries do.
 */

import { systemDisk } from '../../../host/disk.js';
import { settingsMax, type Term } from '../../../node/bootstrap/messages.js';
import { type Identity, identityFiles, readIdentity, writeIdentity } from '../../../node/storage/identity.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';

const name = 'administrators';

/** The value of the setting; null if the cluster has none. */
export const termIn = (terms: readonly Term[]): string | null =>
  terms.find((term) => term.name === name)?.value ?? null;

/** Whether a node can tell the addresses in `term` to another node. A long list may be stored only as a digest. */
export const isListed = (term: string | null): boolean =>
  term === null || (term.length <= settingsMax.value && !term.startsWith('sha256 '));

/** The addresses in a term that `isListed`. */
export const addressesIn = (term: string | null): readonly EndPoint[] | undefined =>
  term?.split(' ').filter((address) => address !== '') as EndPoint[] | undefined;

/** Recovery reads the same files next, and reports those that it cannot read. */
const identitiesIn = (directory: string): readonly (readonly [file: string, Identity])[] =>
  Object.values(identityFiles).flatMap((file) => {
    const read = E.flatten(E.tryCatch(() => readIdentity(systemDisk, directory, file), String));
    return E.isRight(read) && read.right !== undefined ? [[file, read.right] as const] : [];
  });

/** The identity in a data directory, if it has a readable one. */
export const storedIdentity = (directory: string | undefined): Identity | undefined =>
  directory === undefined ? undefined : identitiesIn(directory)[0]?.[1];

/**
 * Corrects a locked data directory that has not joined its cluster yet. A restore, or a start during which no peer
 * answered, has stored the configuration's list. Throws a `JournalWriteError`.
 */
export const storeTerm = (directory: string, cluster: string, term: string | null): void => {
  for (const [file, identity] of identitiesIn(directory)) {
    if (identity.birth !== null || identity.cluster !== cluster || termIn(identity.terms) === term) continue;
    const terms = identity.terms.filter((other) => other.name !== name);
    if (term !== null) terms.push({ name, value: term });
    terms.sort((a, b) => (a.name < b.name ? -1 : 1));
    writeIdentity(systemDisk, directory, { ...identity, terms }, file);
  }
};
