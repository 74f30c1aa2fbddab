/** The stored form of a replica that uses the library's state transfer. */
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import { storedWithout } from '../../refinement/definition.js';
import type { HostRefinement } from '../../refinement/host/host-refinement.js';
import type { ServiceReplica } from '../protocol/state.js';
import { streamingVersion } from '../shared/streaming.js';
import { restoredTransfer, storedTransfer } from './stored-snapshots.js';
import { withStoredTrail } from './stored-trail.js';
import type { EngineTypes } from './types.js';

const without = <S extends ServiceReplica>(s: S): S => {
  const { transfer } = s;
  if (transfer.inbound === null && transfer.outbound.size === 0) return s;
  const none = PersistentMap.empty();
  return { ...s, transfer: { ...transfer, inbound: null, outbound: none, outboundApps: none } };
};

/** The part `stored` of an engine: it leaves out the constants, and keeps state transfers out of checkpoints. */
export const storedReplica = <T extends EngineTypes>(): HostRefinement<T>['trace'] => {
  const { strip, restore } = withStoredTrail<T['state']>(storedWithout<T>(['constants']));
  return {
    strip: (state) => ({ ...(strip(state) as object), transfer: storedTransfer(state) }),
    restore: (initial, stripped) => {
      const state = restore(initial, stripped);
      return { ...state, transfer: restoredTransfer(state.transfer) };
    },
    transfers: { without, droppedSince: streamingVersion },
    continuesWalSince: streamingVersion,
  };
};
