/**
 * A node that has no memory asks whether it took part before, where its cluster's birth cannot tell it: nodes that
 * joined are in no birth (src/birth/README.md, "Nodes that join later").
 */
import { systemDisk } from '../../../host/disk.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { hasIdentity } from '../../../storage/identity.js';
import { askConditions } from '../../../system/ask-conditions.js';
import type { ClusterConfig } from '../../../system/cluster-file/cluster-file.js';
import type { LoadedCluster } from '../../cluster-config.js';

type Node = ClusterConfig['nodes'][number];

const answerTimeoutMs = 1000;

/** One that joined and takes part: the cluster has begun, and with another life of each founder than a new one. */
const joinedThatRuns = async (config: ClusterConfig): Promise<string | undefined> => {
  const nodes = config.nodes.filter(({ joined }) => joined === true);
  const said = nodes.length === 0 ? E.right([]) : await askConditions({ ...config, nodes }, answerTimeoutMs);
  return E.isLeft(said) ? undefined : nodes.find((_, i) => (said.right[i]?.birth ?? 0) !== 0)?.id;
};

const isMember = async ({ config, system }: LoadedCluster, me: EndPoint): Promise<boolean> => {
  const nodes = config.nodes.filter(({ address }) => address !== me);
  const told = await (await system.members?.())?.ask({ ...config, nodes }, answerTimeoutMs);
  return told !== undefined && E.isRight(told) && told.right.members.includes(me);
};

/**
 * That the node has forgotten, and what to do, in one sentence without its first words; `undefined` where it has a
 * folder, or nobody who answers within a second remembers it. Asked before the node makes a folder, or says anything.
 */
export const rememberedByOthers = async (
  loaded: LoadedCluster,
  node: Node,
  dataDir: string | undefined,
  joins: boolean,
): Promise<string | undefined> => {
  const { config, system } = loaded;
  const hasChanged = config.nodes.some(({ joined }) => joined === true);
  if (!hasChanged || (dataDir !== undefined && hasIdentity(systemDisk, dataDir))) return undefined;
  const canRejoin = system.letsForgottenIn;
  const forgotten = 'it has lost its state';
  const advice = canRejoin ? 'Restart it with --join to rejoin' : 'Restart it with its original data directory';
  if (node.joined === true) {
    // Who is let in again does not begin in its old place.
    if (canRejoin || !(await isMember(loaded, node.address))) return undefined;
    return `it is already a member of cluster "${config.cluster}", but ${forgotten}. The other nodes continue without it. ${advice}`;
  }
  const other = joins ? undefined : await joinedThatRuns(config);
  if (other === undefined) return undefined;
  return `it is a founding member of cluster "${config.cluster}", which is already running on node ${other}, but ${forgotten}. The other nodes continue without it. ${advice}`;
};
