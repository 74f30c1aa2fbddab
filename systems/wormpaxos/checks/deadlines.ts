/** Decides which simulated runs are held to their request deadlines. */
import type { ClientProgram, EndPoint, SimulatedCluster } from '../../../src/checks/index.js';
import { keepsDeadlines } from '../protocol/clocks.js';
import type { PaxosMessage } from '../shared.js';
import type { PaxosTypes } from '../types.js';

type Cluster = SimulatedCluster<PaxosTypes>;

/**
 * Every run starts before the switch to version 3, and a time that a client learns then carries no promise. Deadlines
 * are therefore checked only if no client reached a replica before its switch. With `waitsForSwitch`, such packets are
 * lost until the faults heal.
 */
export const withDeadlines = (cluster: Cluster, waitsForSwitch: boolean): Cluster => {
  const { clients, history, progress } = cluster;
  if (history === undefined || progress === undefined) return cluster;
  const switched = new Set<EndPoint>();
  let losesEarlyPackets = waitsForSwitch;
  let isPromised = true;
  const watched = (client: ClientProgram<PaxosMessage>): ClientProgram<PaxosMessage> => ({
    ...(client.bind && { bind: client.bind }),
    beside: client.beside,
    receive: (packet) => client.receive(packet),
    start: (io) =>
      client.start({
        ...io,
        send: (target, message) => {
          if (losesEarlyPackets && !switched.has(target)) return target !== client.beside;
          isPromised &&= switched.has(target);
          return io.send(target, message);
        },
      }),
  });
  return {
    ...cluster,
    clients: clients.map(watched),
    progress: (healed) => {
      // Once one replica has switched, the others follow, and a client loses nothing by waiting for them.
      losesEarlyPackets &&= healed.running.some((host) => keepsDeadlines(healed.stateOf(host)));
      return progress(healed);
    },
    history: {
      strangerSent: (packet) => history.strangerSent(packet),
      handled: (change) => {
        if (change.after !== undefined && keepsDeadlines(change.after)) switched.add(change.after.constants.me);
        history.handled?.(change);
      },
      judge: (evenClocks) => history.judge(evenClocks && isPromised),
      spoil: () => history.spoil(),
      selfTests: history.selfTests,
    },
  };
};
