/** The verdict in `ironkeel status`. The dashboard's banner has the same words. */

import { printable } from '../../../platform/text/printable.js';
import type { ClusterView, NodeView } from '../../../tools/status/cluster-view.js';

export const verdictLine = ({ headline, problems }: ClusterView): string =>
  `${printable([headline, ...problems].map((text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`).join(' '))}\n`;

/**
 * Whether the verdict may rest on reports that are a moment out of date. Right after a start, nodes still miss peers
 * that have come back. `running` are the nodes that answered another request, which a slow node's report can miss.
 */
export const isUnsettled = (
  { health, nodes, groups = [] }: ClusterView,
  running: readonly { readonly address: string }[],
): boolean => {
  const members = nodes.filter(({ state }) => state !== 'removed' && state !== 'not a member');
  if (members.some(({ state, address }) => state === 'down' && running.some((node) => node.address === address)))
    return true;
  const isUp = ({ state }: NodeView): boolean => state === 'up' || state === 'catching up';
  if (health === 'healthy' || !members.every(isUp)) return false;
  return (
    members.some(({ problem, unreachable = [] }) => problem !== undefined || unreachable.length > 0) ||
    groups.some(({ state, leader }) => state === 'degraded' && leader === undefined)
  );
};
