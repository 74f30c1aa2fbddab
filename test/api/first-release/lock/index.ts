/** Part of the first release's lock, copied as a user's system. */
import type { SystemDefinition } from 'ironkeel';
import { lockConfiguration } from './configuration.js';
import { LockHost } from './host.js';
import { lockRefinement } from './refinement.js';
import type { LockTypes } from './types.js';

export * from './configuration.js';
export { type LockAction, LockHost } from './host.js';
export { type LockHistory, lockInvariants } from './invariants.js';
export { type LockMessage, lockCodec, lockSchema } from './messages.js';
export { lockProtocol, type Node, type NodeStep } from './protocol.js';
export { lockCluster, lockRefinement } from './refinement.js';
export { type Grant, type LockSpec, lockService } from './spec.js';

export const lockSystem: SystemDefinition<LockTypes> = {
  name: 'lock',
  refinement: lockRefinement,
  createHost: (configuration, me) => new LockHost(configuration, me),
  constants: ({ nodes, parameters }) =>
    lockConfiguration(
      nodes.map((node) => node.address),
      parameters,
    ),
  constantsFor: async (cluster) => lockSystem.constants(cluster),
  agreed: () => ({}),
  service: undefined,
};
