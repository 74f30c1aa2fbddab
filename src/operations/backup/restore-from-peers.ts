/**
 * Prepares an empty node for a restored cluster. It gets the cluster's settings and origin (src/node/storage/origin.ts)
 * from a running member, so the snapshots are not needed.
 */

import { join } from 'node:path';
import { systemDisk } from '../../host/disk.js';
import { digestOfSettings } from '../../node/bootstrap/constants.js';
import { isInLaterGroup } from '../../node/rejoin-rules.js';
import { snapshotTerm } from '../../node/storage/identity.js';
import type { FirstFiles } from '../../node/storage/new-directory.js';
import { type Origin, originFile, readOriginFile, restoredFrom } from '../../node/storage/origin.js';
import type { SnapshotParts } from '../../node/storage/snapshot-parts.js';
import { isResourceFault, type Problem, problemText, reworded } from '../../platform/problem.js';
import { letsForgottenIn, type SystemDefinition } from '../../refinement/definition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { baseVersion, reverted, writtenVersion } from '../../refinement/versions.js';
import { equalBytes } from '../../spec/bytes.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { storedIdentity } from '../admin/access/initial-administrators.js';
import type { ClusterConfig } from '../config/cluster-file.js';
import { storeFormerNames } from './former-names.js';
import type { OriginCopy } from './origin-copy.js';

/** A node whose cluster-wide settings its cluster has refused. */
export interface RefusedNode<T extends HostTypes> {
  readonly definition: SystemDefinition<T>;
  readonly constants: T['constants'];
  readonly snapshots: SnapshotParts<T['state']>;
  readonly nodes: ClusterConfig['nodes'];
  readonly me: EndPoint;
  readonly directory: string;
  readonly copy: OriginCopy;
  readonly onCopying: () => void;
}

const restoreAdvice =
  "Remove this node's data directory, and run ironkeel snapshot restore for it with the cluster's original snapshots";

const originOf = async <T extends HostTypes>(
  node: RefusedNode<T>,
  digest: string,
): Promise<E.Either<Problem, Origin<T['state']>>> => {
  const { definition, constants, nodes, me, copy } = node;
  const initial = definition.refinement.protocol.init(constants, me);
  const own = nodes.find(({ address }) => address === me);
  const group = nodes.filter((other) => other.group === own?.group);
  // A restore gives no data to a shard that is added later, whether that is one host or a group.
  if (!letsForgottenIn(definition) || isInLaterGroup(nodes, me))
    return E.right({ state: initial, protocolVersion: baseVersion });
  const { fromPeer } = node.snapshots;
  if (fromPeer === undefined)
    return E.left(
      `its cluster was restored from snapshots, and ${definition.name} has no snapshots.fromPeer. ${restoreAdvice}`,
    );
  node.onCopying();
  const directory = join(node.directory, `${originFile}.download`);
  const peers = group.flatMap(({ address }) => (address === me ? [] : [address]));
  let ownFault: Problem | undefined;
  const fetched = await copy.fetch(peers, directory, () => {
    const read = readOriginFile({ ...node, disk: systemDisk, directory }, digest);
    if (E.isLeft(read) && isResourceFault(read.left)) ownFault = read.left;
    return E.mapLeft(problemText)(read);
  });
  if (E.isRight(fetched)) return E.right({ ...fetched.right, state: fromPeer(initial, fetched.right.state) });
  if (ownFault !== undefined)
    return E.left(
      reworded(
        ownFault,
        (why) =>
          `its cluster was restored from snapshots, and their copy in ${join(directory, originFile)} cannot be used (${why})`,
      ),
    );
  const reasons = group.flatMap(({ id, address }) =>
    fetched.left.has(address) ? [`${id}: ${fetched.left.get(address)}`] : [],
  );
  return E.left(
    `its cluster was restored from snapshots, and no running member has a usable file "${originFile}" (${reasons.join('; ')}). ${restoreAdvice}. If they are gone, back up the cluster and restore it`,
  );
};

/**
 * The node's new files, or `undefined` if it was refused for another reason than that it was not restored. `Left`: why
 * it cannot start. Throws the errors of the local disk.
 */
export const restoreFromPeers = async <T extends HostTypes>(
  node: RefusedNode<T>,
): Promise<E.Either<Problem, FirstFiles> | undefined> => {
  const { definition, constants, nodes, me, directory, copy } = node;
  const identity = storedIdentity(directory);
  if (identity === undefined || identity.birth !== null || restoredFrom(identity) !== undefined) return undefined;
  const facts = await copy.ask(nodes.flatMap(({ address }) => (address === me ? [] : [address])));
  if (facts?.snapshots == null) return undefined;
  const terms = [...identity.terms, { name: snapshotTerm, value: facts.snapshots }].sort((a, b) =>
    a.name < b.name ? -1 : 1,
  );
  if (!equalBytes(digestOfSettings(terms), facts.settings)) return undefined;
  const origin = await originOf(node, facts.snapshots);
  if (E.isLeft(origin)) return origin;
  const protocolVersion = writtenVersion(definition, origin.right.protocolVersion);
  const state = reverted(definition, constants, definition.refinement.trace.strip(origin.right.state), protocolVersion);
  return E.right({
    identity: { ...identity, terms },
    state,
    stateVersion: definition.stateVersion,
    protocolVersion,
    origin: letsForgottenIn(definition) ? state : undefined,
    writeOtherFiles: () => storeFormerNames(directory, facts.formerNames),
  });
};
