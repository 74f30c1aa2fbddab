/**
 * Detects lost state by querying the peers. Bootstrap alone cannot always detect it, because nodes that joined later
 * are not in the bootstrap record (src/node/bootstrap/README.md, "Nodes that join later").
 */

import { join } from 'node:path';
import { systemDisk } from '../../host/disk.js';
import { isNewAmong } from '../../node/rejoin-rules.js';
import { hasIdentity } from '../../node/storage/identity.js';
import { highWaterFile } from '../../node/storage/set-aside.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { storedIdentity } from '../admin/access/initial-administrators.js';
import { askConditions } from '../admin/ask-conditions.js';
import type { MembershipAdmin } from '../admin/membership-admin.js';
import type { ClusterConfig } from '../config/cluster-file.js';
import type { ServeOptions } from './serve-options.js';

/** How to ask a system's nodes for their members, if those can change. */
export interface WithMembers {
  readonly members?: () => Promise<MembershipAdmin>;
}

const answerTimeoutMs = 1000;

/**
 * The ID of a running node that joined after bootstrap. If there is one, the cluster was bootstrapped with earlier
 * incarnations of its initial nodes.
 */
const joinedThatRuns = async (config: ClusterConfig): Promise<string | undefined> => {
  const nodes = config.nodes.filter(({ joined }) => joined === true);
  const said = nodes.length === 0 ? E.right([]) : await askConditions({ ...config, nodes }, answerTimeoutMs);
  return E.isLeft(said) ? undefined : nodes.find((_, i) => (said.right[i]?.birth ?? 0) !== 0)?.id;
};

const isMember = async (config: ClusterConfig, system: WithMembers, me: EndPoint): Promise<boolean> => {
  const nodes = config.nodes.filter(({ address }) => address !== me);
  const told = await (await system.members?.())?.ask({ ...config, nodes }, answerTimeoutMs);
  return told !== undefined && E.isRight(told) && told.right.members.includes(me);
};

/** An interrupted first start leaves an identity without a cluster ID. Recovery deals with damaged or older ones. */
export const hasNeverJoined = (dataDir: string | undefined): boolean =>
  dataDir === undefined ||
  !hasIdentity(systemDisk, dataDir) ||
  (storedIdentity(dataDir)?.birth === null && !systemDisk.exists(join(dataDir, highWaterFile)));

const adviceFor = (canRejoin: boolean): string =>
  canRejoin ? 'Restart it with --join to rejoin' : 'Restart it with its original data directory';

/** Returns an error with advice if the node would take part in a bootstrap, and the configuration forbids that. */
export const bootstrapProblem = (
  { bootstrap, nodes }: ClusterConfig,
  canRejoin: boolean,
  { me, dataDir }: Pick<ServeOptions, 'me' | 'dataDir'>,
): string | undefined =>
  bootstrap === false && !isNewAmong(nodes, me) && hasNeverJoined(dataDir)
    ? `it has no state of a running cluster, and the configuration says "bootstrap: false". ${adviceFor(canRejoin)} only if the other nodes are serving. If the cluster is new or was just restored, remove that setting until its nodes are ready`
    : undefined;

/**
 * Returns an error with advice if the peers show that this node has lost its state. Returns `undefined` if the data
 * directory has that state, or if no such reply arrives within a second. Call it before the node initializes its data
 * directory or starts to bootstrap.
 */
export const rejoinProblem = async (
  config: ClusterConfig,
  system: WithMembers,
  canRejoin: boolean,
  { me, dataDir, join: joins }: Pick<ServeOptions, 'me' | 'dataDir' | 'join'>,
): Promise<string | undefined> => {
  const hasChanged = config.nodes.some(({ joined }) => joined === true);
  if (!hasChanged || !hasNeverJoined(dataDir)) return undefined;
  const forgotten = 'it has lost its state';
  const advice = adviceFor(canRejoin);
  if (isNewAmong(config.nodes, me)) {
    // A new node may have been added before it could store the cluster ID.
    if (dataDir !== undefined && hasIdentity(systemDisk, dataDir)) return undefined;
    // A node that can rejoin enters as a new incarnation, so its earlier membership does no harm.
    if (canRejoin || !(await isMember(config, system, me))) return undefined;
    return `it is already a member of cluster "${config.cluster}", but ${forgotten}. The other nodes continue without it. ${advice}`;
  }
  const other = joins ? undefined : await joinedThatRuns(config);
  if (other === undefined) return undefined;
  return `it is an initial member of cluster "${config.cluster}", which is already running on node ${other}, but ${forgotten}. The other nodes continue without it. ${advice}`;
};
