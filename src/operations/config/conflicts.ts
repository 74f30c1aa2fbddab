/** The check of a cluster configuration that needs a resolver. */
import { conflictAmong, resolveAll } from '../../network/names/conflicts.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { ClusterConfig } from './cluster-file.js';

/** A slow resolver must not hold up a start. A running node reports the conflicts that are found later. */
const resolveMsMax = 2000;

/** One sentence if two of `members` resolve to one address and port; `undefined` if, so far, none do. */
export const addressConflict = async (
  { nodes }: Pick<ClusterConfig, 'nodes'>,
  members: readonly EndPoint[],
): Promise<string | undefined> =>
  conflictAmong(members, await resolveAll(members, resolveMsMax), (member) => {
    const node = nodes.find(({ address }) => address === member);
    return node === undefined ? member : `node ${node.id} (${member})`;
  });
