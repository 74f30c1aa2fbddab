/** The placements that a restore of a sharded store tries. */
import type { Placement, PlacementRequest } from '../../node/storage/snapshot-parts.js';
import type { SnapshotFacts } from './snapshot-file.js';

type Snapshots = readonly { readonly facts: Pick<SnapshotFacts, 'terms'> }[];

/** Marks the snapshots that are saved since release 0.4.0. Up to 0.6.0, its value was `keep`, which no build read. */
export const placementTerm = { name: 'default placement', value: 'keep-tags' } as const;

/** Marks the snapshots that are saved since release 0.8.0, for which `keep` and `spread` avoid splitting a tag. */
export const namedPlacementTerm = { name: 'named placements', value: 'keep tags' } as const;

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

/** The placement that the operator named. For the same reason, a name keeps its meaning for older snapshots. */
export const namedPlacement = (
  snapshots: Snapshots,
  placement: Placement,
  requiresWholeTags: boolean,
): Pick<PlacementRequest, 'placements' | 'wholeTags'> => {
  const isMarked = snapshots.every(({ facts }) => facts.terms.some(({ name }) => name === namedPlacementTerm.name));
  return { placements: [placement], wholeTags: requiresWholeTags ? 'required' : isMarked ? 'preferred' : undefined };
};
