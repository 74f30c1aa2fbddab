/** The stored form of a replica that uses the library's state transfer. */
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import { storedWithout } from '../../refinement/definition.js';
import type { HostRefinement } from '../../refinement/host/host-refinement.js';
import type { ServiceReplica } from '../protocol/state.js';
import { streamingVersion } from '../shared/streaming.js';
import type { EngineTypes } from './types.js';

const without = <S extends ServiceReplica>(s: S): S => {
  const { transfer } = s;
  if (transfer.inbound === null && transfer.outbound.size === 0) return s;
  const none = PersistentMap.empty();
  return { ...s, transfer: { ...transfer, inbound: null, outbound: none, outboundApps: none } };
};

/** The part `stored` of an engine: it leaves out the constants, and keeps state transfers out of checkpoints. */
export const storedReplica = <T extends EngineTypes>(): HostRefinement<T>['trace'] => ({
  ...storedWithout<T>(['constants']),
  transfers: { without, droppedSince: streamingVersion },
  continuesWalSince: streamingVersion,
});
