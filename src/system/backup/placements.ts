/** The placements that a restore of a sharded store tries. */
import type { Placement } from '../../storage/snapshot-parts.js';
import type { SnapshotFile } from './snapshot-file.js';

/** Marks the snapshots that are saved since release 0.4.0. Builds that do not know the term ignore it. */
export const placementTerm = { name: 'default placement', value: 'keep' } as const;

/** Whether a release before 0.4.0 may have saved any of the snapshots. Only those of shards have the mark. */
export const isOfEarlierRelease = (snapshots: readonly SnapshotFile[]): boolean =>
  !snapshots.every(({ facts }) => facts.terms.some(({ name }) => name === placementTerm.name));

/**
 * Earlier releases put every key on the first host. Their snapshots still prefer that, because a node that joins a
 * cluster which such a release restored must start from the same state as the others did.
 */
export const defaultPlacements = (snapshots: readonly SnapshotFile[]): readonly Placement[] =>
  isOfEarlierRelease(snapshots) ? ['first', 'keep', 'spread'] : ['keep', 'spread'];
