/**
 * The state from which a node's cluster began. In a cluster that was restored from snapshots, the replicated log starts
 * from that state. A replica that rejoined with an empty state would replay the log and silently lack the restored
 * data.
 */
import { join } from 'node:path';
import type { HostTypes } from '../refinement/system-types.js';
import { baseVersion, currentVersion, migrated, versionProblem } from '../refinement/versions.js';
import { E } from '../spec/prelude.js';
import { type Identity, snapshotTerm } from './identity.js';
import { readSnapshot } from './state-file.js';
import type { FollowedParts, StateHead } from './wal-recovery.js';

/** A copy of the first checkpoint of a restored node. */
export const originFile = 'origin';

/** The header of the origin file. */
export interface OriginHead extends Pick<StateHead, 'protocolVersion'> {
  /** The digest of the snapshots. */
  readonly snapshots: string | undefined;
}

/** The digest of the snapshots from which a node was restored; `undefined` if it was not. */
export const restoredFrom = ({ terms }: Pick<Identity, 'terms'>): string | undefined =>
  terms.find(({ name }) => name === snapshotTerm)?.value;

/** The initial state of the node's cluster, in this build's format. A `Left` is a one-sentence error. */
export const readOrigin = <T extends HostTypes>(
  { disk, directory, definition, constants, me }: FollowedParts<T>,
  identity: Identity,
): E.Either<string, T['state']> => {
  const { protocol, trace } = definition.refinement;
  const initial = protocol.init(constants, me);
  const snapshots = restoredFrom(identity);
  if (snapshots === undefined) return E.right(initial);
  const path = join(directory, originFile);
  const unusable = (why: string): E.Either<string, never> =>
    E.left(`the cluster was restored from snapshots, and their copy in ${path} cannot be used (${why})`);
  if (!disk.exists(path)) return unusable('there is no such file');
  const read = readSnapshot(disk, path, undefined, trace.strip(initial));
  if (E.isLeft(read)) return unusable(read.left);
  const head = read.right.head as OriginHead;
  const { protocolVersion = baseVersion } = head;
  if (head.snapshots !== snapshots) return unusable('it is from other snapshots');
  const problem = versionProblem(definition, protocolVersion);
  if (problem !== undefined) return unusable(`it ${problem}`);
  const state = migrated(definition, constants, read.right.state, protocolVersion, currentVersion(definition));
  return E.isLeft(state) ? unusable(state.left) : E.right(trace.restore(initial, state.right));
};
