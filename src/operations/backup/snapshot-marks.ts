/** Facts that a snapshot carries as terms, which builds that do not know them ignore. */
import type { SnapshotFacts, SnapshotFile } from './snapshot-file.js';

type Term = SnapshotFacts['terms'][number];

/** Marks a snapshot of a data directory that had lost a part of its WAL. */
export const shortWalTerm: Term = { name: 'saved WAL', value: 'incomplete' };

/** Marks a snapshot of a replica whose state differed from the other replicas'. */
export const divergedTerm: Term = { name: 'saved state', value: 'diverged' };

export const hasMark = ({ facts }: Pick<SnapshotFile, 'facts'>, mark: Term): boolean =>
  facts.terms.some(({ name }) => name === mark.name);
