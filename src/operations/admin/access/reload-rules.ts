/** Which changes of the cluster configuration a running node accepts. */
import { differingSettings } from '../../../node/bootstrap/constants.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { ClusterConfig, SystemShape } from '../../config/cluster-file.js';
import { clusterSettingsOf } from '../cluster-settings.js';

/** The objection to a configuration without administrators. */
export const lastAdministrator = 'the last administrator cannot be removed, so add another one first';

/** Why a node cannot go from `now` to `next`, as a sentence without a full stop; `undefined` if it can. */
export const objectionToReload = (
  now: ClusterConfig,
  next: ClusterConfig,
  shape: SystemShape,
  members: readonly EndPoint[],
): string | undefined => {
  const fixed = (config: ClusterConfig) =>
    clusterSettingsOf({ ...config, administrators: [] }, shape, { cluster: config.cluster });
  const changed = differingSettings(fixed(now), fixed(next));
  if (changed.length > 0) return `${changed.join(', ')} cannot change, so restore the previous value`;
  if ((now.keys === undefined) !== (next.keys === undefined))
    return 'all nodes must turn keys on or off together, so stop them all and start them again';
  if ((now.users === undefined) !== (next.users === undefined))
    return '"users" was added or deleted, which turns passwords on or off, so restart the node if you mean that';
  if ((now.tokens === undefined) !== (next.tokens === undefined))
    return '"tokens" was added or deleted, which turns tokens on or off, so restart the node if you mean that';
  const isEmptied = (count: (config: ClusterConfig) => number | undefined): boolean =>
    (count(now) ?? 0) > 0 && (count(next) ?? 0) === 0;
  if (
    isEmptied(({ administrators }) => administrators?.length) ||
    isEmptied(({ keys }) => keys?.administrators.keys.size)
  )
    return lastAdministrator;
  if (next.keys?.omitsClients === true && now.keys?.clients?.size !== 0)
    return 'without keys.clients every client would be refused, so write "clients: {}" if you mean to revoke them all';
  // The node would fall back to the key with which the member was added, which may have been replaced since.
  const missing = now.nodes.find(
    ({ address }) => members.includes(address) && next.nodes.every((node) => node.address !== address),
  );
  return missing && `node ${missing.id} is still a member, so run ironkeel member remove before you delete its entry`;
};
