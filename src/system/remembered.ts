/**
 * A node that has no memory asks whether it took part before, where its cluster's birth cannot tell it: nodes that
 * joined are in no birth (src/birth/README.md, "Nodes that join later").
 */

import { systemDisk } from '../host/disk.js';
import { isNewAmong } from '../node/rejoin-rules.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { hasIdentity } from '../storage/identity.js';
import { askConditions } from './ask-conditions.js';
import type { ClusterConfig } from './cluster-file/cluster-file.js';
import type { MemberOffice } from './member-office.js';
import type { ServeOptions } from './serve-options.js';

/** How to ask a system's nodes for their members, if those can change. */
export interface WithMembers {
  readonly members?: () => Promise<MemberOffice>;
}

const answerTimeoutMs = 1000;

/** One that joined and takes part: the cluster has begun, and with another life of each founder than a new one. */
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

/**
 * That the node has forgotten, and what to do, in one sentence without its first words; `undefined` where it has a
 * folder, or nobody who answers within a second remembers it. Asked before the node makes a folder, or says anything.
 */
export const rememberedByOthers = async (
  config: ClusterConfig,
  system: WithMembers,
  canRejoin: boolean,
  { me, dataDir, join: joins }: Pick<ServeOptions, 'me' | 'dataDir' | 'join'>,
): Promise<string | undefined> => {
  const hasChanged = config.nodes.some(({ joined }) => joined === true);
  if (!hasChanged || (dataDir !== undefined && hasIdentity(systemDisk, dataDir))) return undefined;
  const forgotten = 'it has lost its state';
  const advice = canRejoin ? 'Restart it with --join to rejoin' : 'Restart it with its original data directory';
  if (isNewAmong(config.nodes, me)) {
    // Who is let in again does not begin in its old place.
    if (canRejoin || !(await isMember(config, system, me))) return undefined;
    return `it is already a member of cluster "${config.cluster}", but ${forgotten}. The other nodes continue without it. ${advice}`;
  }
  const other = joins ? undefined : await joinedThatRuns(config);
  if (other === undefined) return undefined;
  return `it is a founding member of cluster "${config.cluster}", which is already running on node ${other}, but ${forgotten}. The other nodes continue without it. ${advice}`;
};
