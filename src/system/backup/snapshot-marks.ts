/** Facts that a snapshot carries as terms, which builds that do not know them ignore. */
import type { SnapshotFacts, SnapshotFile } from './snapshot-file.js';

type Term = SnapshotFacts['terms'][number];

/**
 * Marks the snapshots that are saved since release 0.6.0, whose data becomes the first entry of the new log. Older ones
 * must give the same first state as before, or a node could not join the cluster that was restored from them.
 */
export const firstEntryTerm: Term = { name: 'restored as', value: 'first entry' };

/** Marks a snapshot of a data directory that had lost a part of its WAL. */
export const shortWalTerm: Term = { name: 'saved WAL', value: 'incomplete' };

export const hasMark = ({ facts }: Pick<SnapshotFile, 'facts'>, mark: Term): boolean =>
  facts.terms.some(({ name }) => name === mark.name);
