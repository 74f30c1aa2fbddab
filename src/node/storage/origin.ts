/**
 * The state from which the log of a restored cluster starts, and from which a replica rejoins. It is empty if the
 * restore was the log's first entry (`ReplicaSnapshots.afterFirstEntry`). Otherwise it holds the restored data, because
 * a replica that replayed the log on an empty state would silently lack that data.
 */

import { join } from 'node:path';
import { type Problem, reworded } from '../../platform/problem.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { baseVersion, currentVersion, migrated, versionProblem } from '../../refinement/versions.js';
import { E } from '../../spec/prelude.js';
import { type Identity, snapshotTerm } from './identity.js';
import { readSnapshot } from './state-file.js';
import type { FollowedParts, StateHead } from './wal-recovery.js';

/** The file that holds that state, in the format of a checkpoint. */
export const originFile = 'origin';

/** The header of the origin file. */
export interface OriginHead extends Pick<StateHead, 'protocolVersion'> {
  /** The digest of the snapshots. */
  readonly snapshots: string | undefined;
}

/** The digest of the snapshots from which a node was restored; `undefined` if it was not. */
export const restoredFrom = ({ terms }: Pick<Identity, 'terms'>): string | undefined =>
  terms.find(({ name }) => name === snapshotTerm)?.value;

/** The contents of an origin file. */
export interface Origin<S> {
  /** In this build's format. */
  readonly state: S;
  /** The version under which the file was written. */
  readonly protocolVersion: number;
}

/** Reads the origin file in `directory`, which must be from `snapshots`. A `Left` says why it cannot be used. */
export const readOriginFile = <T extends HostTypes>(
  parts: Pick<FollowedParts<T>, 'disk' | 'directory' | 'definition' | 'constants' | 'me'>,
  snapshots: string,
): E.Either<Problem, Origin<T['state']>> => {
  const { disk, directory, definition, constants, me } = parts;
  const { protocol, trace } = definition.refinement;
  const initial = protocol.init(constants, me);
  const path = join(directory, originFile);
  if (!disk.exists(path)) return E.left('there is no such file');
  const read = readSnapshot(disk, path, undefined, trace.strip(initial));
  if (E.isLeft(read)) return read;
  const head = read.right.head as OriginHead;
  const { protocolVersion = baseVersion } = head;
  if (head.snapshots !== snapshots) return E.left('it is from other snapshots');
  const problem = versionProblem(definition, protocolVersion);
  if (problem !== undefined) return E.left(`it ${problem}`);
  const state = migrated(definition, constants, read.right.state, protocolVersion, currentVersion(definition));
  return E.isLeft(state) ? state : E.right({ state: trace.restore(initial, state.right), protocolVersion });
};

/** The initial state of the node's cluster, in this build's format. A `Left` is a one-sentence error. */
export const readOrigin = <T extends HostTypes>(
  parts: FollowedParts<T>,
  identity: Identity,
): E.Either<Problem, T['state']> => {
  const snapshots = restoredFrom(identity);
  if (snapshots === undefined) return E.right(parts.definition.refinement.protocol.init(parts.constants, parts.me));
  const origin = readOriginFile(parts, snapshots);
  if (E.isRight(origin)) return E.right(origin.right.state);
  const path = join(parts.directory, originFile);
  return E.left(
    reworded(
      origin.left,
      (why) => `the cluster was restored from snapshots, and their copy in ${path} cannot be used (${why})`,
    ),
  );
};
