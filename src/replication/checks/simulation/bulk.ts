/** An engine's key-value store with default parameters, for the runs on links. */
import { BulkClient } from '../../../checks/simulator/links/bulk-client.js';
import type { BulkWorkload } from '../../../checks/simulator/links/bulk-workload.js';
import type { SimulatedCluster, SimulatedProcess } from '../../../checks/simulator/simulated-system.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { ClientCore } from '../../client/core.js';
import type { Outcome } from '../../client/outcome.js';
import type { Asked } from '../../client/pending.js';
import { defaultRetries } from '../../client/port.js';
import type { ServiceTypes } from '../../refinement/types.js';
import { requestResequencer } from '../../request-order.js';
import { kv } from '../../shared/applications/kv.js';
import { encodeCommand } from '../../shared/applications/kv-commands.js';
import type { ServiceParameters } from '../../shared/configuration.js';
import type { ServiceMessage } from '../../shared/messages.js';

const sessionOf = (replicas: readonly EndPoint[], window: number, ordered: boolean) =>
  new BulkClient<ServiceMessage, Asked, Outcome>({
    core: (effects, { random }) => {
      // Tokens are even, because unauthorized senders use odd ones.
      const drawn = { random: () => random.next(), token: () => 2 * random.int(0, 2 ** 50) };
      return new ClientCore({ replicas, window, ordered, ...defaultRetries, ...drawn }, effects);
    },
    request: (key, value) =>
      value === undefined
        ? { reads: encodeCommand({ tag: 'get', key }) }
        : encodeCommand({ tag: 'set', key, value, when: 'always' }),
    isSuccess: ({ tag }) => tag === 'reply',
  });

/** `receivedState` is as in `SimulatedEngine`. */
export const bulkCluster = (
  workload: BulkWorkload,
  replicas: readonly EndPoint[],
  defaults: ServiceParameters,
  receivedState = (state: ServiceTypes['state']): number | undefined => state.transfer.inbound?.opn,
): SimulatedCluster<ServiceTypes> => {
  const parameters = { ...defaults, retainBytesMax: workload.retainBytesMax ?? defaults.retainBytesMax };
  const sessions = [false, false, true].map((ordered) => sessionOf(replicas, parameters.sessionWindow, ordered));
  let transfers = 0;
  const processes = new Map<EndPoint, SimulatedProcess<ServiceTypes['state']>>();
  const resequencer = (host: EndPoint) =>
    requestResequencer((id) => processes.get(host)?.state().executor.machine.sessions.live.get(id));
  const progress = workload.drive({ sessions, resequencer, transfers: () => transfers });
  return {
    constants: { replicas, app: kv, parameters },
    hosts: replicas,
    clients: sessions,
    onProcess: (process) => processes.set(process.host, process),
    progress: () => progress,
    tally: {
      observe: ({ before, after }) => {
        if (receivedState(after) !== undefined && receivedState(after) !== receivedState(before)) transfers++;
      },
      counts: () => ({}),
    },
  };
};
