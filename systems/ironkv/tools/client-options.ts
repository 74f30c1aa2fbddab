/** Client options from a cluster configuration. */

import { type ClusterConfig, clientSocketFor } from '../../../src/operations/config/cluster-file.js';
import { groupNameOf } from '../../../src/spec/groups.js';
import type { AdministratorOptions } from '../client/administrator.js';
import { addressingOf } from '../client/groups.js';
import { defaultParameters } from '../shared/configuration.js';

/** The options for a client or administrator of the cluster in `config`. */
export const clientOptionsFor = (config: ClusterConfig): AdministratorOptions => ({
  ...clientSocketFor(config),
  ...addressingOf(config),
  administrators: config.administrators ?? [],
  nameOf: (host) => {
    const node = config.nodes.find(({ address }) => address === host);
    return groupNameOf(host) ?? (node === undefined ? host : `${node.id} (${host})`);
  },
  window: config.parameters.sessionWindowMax ?? defaultParameters.sessionWindowMax,
  keyBytesMax: config.parameters.keyBytesMax ?? defaultParameters.keyBytesMax,
  valueBytesMax: config.parameters.valueBytesMax ?? defaultParameters.valueBytesMax,
});
