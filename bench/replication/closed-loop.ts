/** A closed loop of IronRSM clients. */

import type { ClientKeys } from '../../src/network/encryption/key-ring.js';
import * as rsm from '../../src/replication/client/client.js';
import { defaultServiceParameters } from '../../src/replication/shared/configuration.js';
import type { LoadRequests } from '../../src/replication/tools/bench.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { ClosedLoop } from '../../src/tools/bench/closed-loop.js';

/** What clients of IronRSM ask. */
export interface LoadOptions extends LoadRequests {
  readonly cluster: string;
  readonly replicas: readonly EndPoint[];
  /** For a cluster that has keys. */
  readonly keys?: ClientKeys | undefined;
  readonly clients: number;
  /** Requests that each client keeps outstanding, at most `bundleMax`; those that it makes together leave together. */
  readonly bundle: number;
  /** Called for each reply that is accepted. */
  readonly onAnswered?: () => void;
}

/** The window of a session, all of which may be outstanding. */
const bundleMax = defaultServiceParameters.sessionWindow;

/** Opens the clients and starts the load. Throws if a socket cannot be opened. */
export const openClosedLoop = (options: LoadOptions): Promise<ClosedLoop<rsm.Asked, rsm.Outcome>> => {
  const { cluster, replicas, keys, clients, bundle, request, accept, onAnswered } = options;
  if (bundle > bundleMax) throw new RangeError(`a session can have at most ${bundleMax} requests in flight`);
  const isAccepted = (outcome: rsm.Outcome): boolean => outcome.tag === 'reply' && accept(outcome.value);
  return ClosedLoop.over<rsm.Asked, rsm.Outcome>({
    openPort: () => rsm.ClientPort.open({ cluster, replicas, keys, datagramBytesMax: 8192 }),
    operation: (client, sequence) => ({ asked: request(client, sequence), accept: isAccepted }),
    clients,
    bundle,
    onAnswered,
  });
};
