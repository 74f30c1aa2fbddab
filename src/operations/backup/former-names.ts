/**
 * The names of the clusters from which a node's cluster descends through restores. Its gateway also answers to them as
 * a Sentinel, so clients keep their configuration.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SnapshotFacts } from './snapshot-file.js';

/** In a restored data directory: one name per line. */
export const formerNamesFile = 'former-names';

/** A snapshot carries the names as terms, which builds that do not know them ignore. */
const termName = 'former name';

/** The names in a data directory. Throws the system's error. */
export const readFormerNames = (directory: string): readonly string[] => {
  const path = join(directory, formerNamesFile);
  return existsSync(path)
    ? readFileSync(path, 'utf8')
        .split(/\r?\n/)
        .filter((name) => name !== '')
    : [];
};

/** The names as terms of a snapshot. */
export const formerNameSettings = (names: readonly string[]): SnapshotFacts['terms'] =>
  names.map((value) => ({ name: termName, value }));

/** The names of the clusters from which the snapshot's own descends. */
export const formerNamesIn = ({ terms }: SnapshotFacts): readonly string[] =>
  terms.flatMap(({ name, value }) => (name === termName ? [value] : []));

/** Records the names of the snapshots' cluster in a new data directory. Throws the system's error. */
export const writeFormerNames = (directory: string, snapshots: readonly SnapshotFacts[]): void => {
  const names = snapshots.flatMap((facts) => [facts.cluster, ...formerNamesIn(facts)]);
  storeFormerNames(directory, names);
};

/** Replaces the names in a data directory. Throws the system's error. */
export const storeFormerNames = (directory: string, names: readonly string[]): void => {
  writeFileSync(join(directory, formerNamesFile), `${[...new Set(names)].join('\n')}\n`, { mode: 0o600, flush: true });
};
