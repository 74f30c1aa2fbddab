/** Passes a reloaded cluster configuration to the gateways of this process. */
import type { ClusterConfig } from '../../operations/config/cluster-file.js';

const listeners: ((config: ClusterConfig) => void)[] = [];

/** Calls `listener` with each configuration that the node has accepted. It must not fail. */
export const onReloaded = (listener: (config: ClusterConfig) => void): void => void listeners.push(listener);

export const announceReloaded = (config: ClusterConfig): void => {
  for (const listener of listeners) listener(config);
};
