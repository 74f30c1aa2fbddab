/** For each of etcd's checkers, a wrong observation that must reach the run's verdict. */
import { putRequest, rangeRequest, rangeResponse, watchResponse } from '../api/messages.js';
import { commandOf, commandReply } from '../store/commands.js';
import { type EtcdState, initialState } from '../store/state.js';
import type { EtcdMonitor } from './monitor.js';
import { NodeGateways } from './node-gateways.js';
import { type Origin, origins } from './traced.js';

const stateFrom = (sequence: number, origin: Omit<Origin, 'before' | 'repeat'>): EtcdState => {
  const state = { ...initialState, sequence };
  origins.set(state, { before: initialState, repeat: () => ({ state, ...origin.executed }), ...origin });
  return state;
};

/** The self-tests of a monitor that has observed nothing yet. */
export const selfTestsOf = (monitor: EtcdMonitor): Readonly<Record<string, () => void>> => ({
  "a store's reply that differs from etcd's model": () => {
    const command = commandOf('put', putRequest.encode({ key: 'a' }));
    const reply = commandReply.encode({ sequence: 1, revision: 7 });
    monitor.committed(stateFrom(1, { executed: { command, reply }, timeMs: 0 }), 0);
  },
  "a gateway's reply that differs from etcd's model": () => {
    const answer = monitor.calls.begin({ kind: 'range', request: rangeRequest.encode({ key: 'a' }), access: 'read' });
    answer(commandReply.decode(commandReply.encode({ revision: 1, body: rangeResponse.encode({ count: 1 }) })));
  },
  'a watch event that never happened': () => {
    const response = watchResponse.decode(watchResponse.encode({ events: [{ kv: { key: 'a' } }] }));
    monitor.watched({ key: 'a', end: 'b', next: 1 }, 1, response);
  },
  'a lease that expires right after an outage': () => {
    const leases = [{ id: 'self-test', ttlMs: 2000, sinceMs: 0 }];
    monitor.leases.stepped(leases, leases, 0, 0);
    monitor.leases.stepped(leases, [], 5000, 0);
  },
  'a revealed state that a power loss undoes': () => {
    const gateways = new NodeGateways(monitor, () => undefined, { soon: () => undefined, nowMs: () => 0 });
    for (const timeMs of [1, 2]) gateways.committed(stateFrom(1, { timeMs }));
  },
});
