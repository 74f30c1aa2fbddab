/** The parts of a running behavior on which its longer events act. */
import type { SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import type { DrawnCluster } from '../counterexamples/recorder.js';
import type { SimulatedSystem } from '../simulator/simulated-system.js';
import type { EpisodeClients } from './clients.js';
import type { Clocks } from './clocks.js';
import type { ProtocolCluster } from './cluster.js';
import type { EpisodeNetwork } from './network.js';

export interface Stage<T extends SystemTypes> extends DrawnCluster<T['constants']> {
  readonly system: SimulatedSystem<T>;
  readonly cluster: ProtocolCluster<T>;
  readonly clocks: Clocks;
  readonly network: EpisodeNetwork<T['message']>;
  readonly clients: EpisodeClients<T['message']> | undefined;
  /** Takes a step, and sends its packets. */
  readonly step: (node: EndPoint, packet?: Packet<T['message']>) => void;
  /** Delivers packets until none is in flight. No time passes. */
  readonly flow: () => void;
}
