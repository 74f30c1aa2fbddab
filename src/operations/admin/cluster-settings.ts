/**
 * The cluster-wide settings, which affect execution and must be identical on every node. Node-local settings, such as
 * timeouts, may differ.
 */
import { hash } from 'node:crypto';
import { settingsMax, type Term } from '../../node/bootstrap/messages.js';
import { snapshotTerm } from '../../node/storage/identity.js';
import { foundersOf } from '../../refinement/definition.js';
import { type EndPoint, isIpv4EndPoint } from '../../spec/endpoint.js';
import type { ClusterConfig, SystemShape } from '../config/cluster-file.js';

/**
 * A value that lists `endPoints`, or its digest if host names make it too long for a message. IPv4 clusters have stored
 * their values in full, so those stay as they are.
 */
const bounded = (value: string, endPoints: readonly EndPoint[]): string =>
  value.length <= settingsMax.value || endPoints.every(isIpv4EndPoint) ? value : `sha256 ${hash('sha256', value)}`;

/**
 * The cluster-wide settings, sorted by name. `agreed` holds those that the system adds (`NodeDefinition`). `snapshots`
 * is the digest of the snapshots that the node was restored from, if any.
 */
export const clusterSettingsOf = (
  { system, nodes, administrators, parameters }: ClusterConfig,
  shape: SystemShape,
  agreed: Readonly<Record<string, string>>,
  snapshots?: string,
): readonly Term[] => {
  const terms: Term[] = [
    { name: 'system', value: system },
    // Only the initial nodes are compared. The cluster's own state tracks those that joined later.
    ...foundersOf(nodes).map(({ id, address, roles, group }, i) => ({
      name: `nodes[${i}]`,
      value: bounded(
        `${id} at ${address}${roles ? ` as ${roles.join(' and ')}` : ''}${group === undefined ? '' : ` in ${group}`}`,
        [address],
      ),
    })),
  ];
  for (const [name, value] of Object.entries(agreed)) terms.push({ name, value });
  if (snapshots !== undefined) terms.push({ name: snapshotTerm, value: snapshots });
  if (administrators !== undefined && shape.administrators !== 'own')
    terms.push({ name: 'administrators', value: bounded([...administrators].sort().join(' '), administrators) });
  for (const [name, [value, , , , whose]] of Object.entries(shape.parameters)) {
    if (whose !== 'own') terms.push({ name, value: String(parameters[name] ?? value) });
  }
  return terms.sort((a, b) => (a.name < b.name ? -1 : 1));
};
