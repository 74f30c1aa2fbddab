/** Gives the runs that earlier releases saved the transport of those releases. */
import { type SavedVersions, simulatorVersionOf } from '../simulator-version.js';
import type { RunNetwork } from './simulated-network.js';

/** `network` itself for a new run. */
export const networkForVersion = (network: RunNetwork, run: SavedVersions): RunNetwork =>
  simulatorVersionOf(run) >= 3
    ? network
    : {
        open: (options) => network.open({ ...options, pacing: { ...options.pacing, legacy: true } }),
        deliver: (datagram) => network.deliver(datagram),
      };
