/** The placements that a restore of a sharded store tries. */
import type { PlacementRequest } from '../../storage/snapshot-parts.js';
import type { SnapshotFacts } from './snapshot-file.js';

type Snapshots = readonly { readonly facts: Pick<SnapshotFacts, 'terms'> }[];

/** Marks the snapshots that are saved since release 0.4.0. Up to 0.6.0, its value was `keep`, which no build read. */
export const placementTerm = { name: 'default placement', value: 'keep-tags' } as const;

/** Whether a release before 0.4.0 may have saved any of the snapshots. Only those of shards have the mark. */
export const isOfEarlierRelease = (snapshots: Snapshots): boolean =>
  !snapshots.every(({ facts }) => facts.terms.some(({ name }) => name === placementTerm.name));

const prefersWholeTags = (snapshots: Snapshots): boolean =>
  snapshots.every(({ facts }) =>
    facts.terms.some(({ name, value }) => name === placementTerm.name && value === placementTerm.value),
  );

/**
 * Snapshots keep the default of the release that saved them, because a node that joins a cluster which such a release
 * restored must start from the same state as the others did.
 */
export const defaultPlacements = (snapshots: Snapshots): Pick<PlacementRequest, 'placements' | 'wholeTags'> => ({
  placements: isOfEarlierRelease(snapshots) ? ['first', 'keep', 'spread'] : ['keep', 'spread'],
  wholeTags: prefersWholeTags(snapshots) ? 'preferred' : undefined,
});
