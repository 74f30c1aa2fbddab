/** Watches and leases refine their spec under faults. IronRSM's plants ET1 to ET5 show that these checks can fail. */
import { expect, test } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { loadSystem } from '../../src/cluster/registry/systems.js';
import { deleteRequest, grantRequest, keyValue, txnRequest, watchResponse } from '../../src/etcd/api/messages.js';
import { EtcdMonitor, etcdGoals } from '../../src/etcd/checks/monitor.js';
import { tracedEtcd } from '../../src/etcd/checks/traced.js';
import { commandOf } from '../../src/etcd/store/commands.js';
import { type EtcdState, initialState } from '../../src/etcd/store/state.js';
import { campaignOnly, sized } from '../campaign-size.js';
import type { AnySystem } from '../upgrade/behavior.js';

test.each(['ironrsm', ...campaignOnly('raft')])('the gateways of %s keep the spec', async (name) => {
  const system = await ((await loadSystem(name)) as AnySystem).simulated('etcd');
  const missing = new Set<string>(sized(['request', 'watch event', 'lease expired'], [...etcdGoals]));
  for (let seed = 1; seed <= sized(1, 40) || (missing.size > 0 && seed <= 20); seed++) {
    const { found, reached, completed } = await simulate(system, {
      seed,
      steps: 1000,
      nodes: undefined,
      faults: faultNames,
      drawChecks: true,
    });
    expect(found && { ...found, seed, trace: [] }).toBeUndefined();
    for (const [goal, count] of Object.entries({ ...reached, ...completed })) if (count > 0) missing.delete(goal);
  }
  expect([...missing]).toEqual([]);
});

test.each(campaignOnly('ironrsm', 'raft'))(
  '%s keeps the spec during large deletes',
  { timeout: 600_000 },
  async (name) => {
    const system = await ((await loadSystem(name)) as AnySystem).simulated('etcd');
    let states = 0;
    for (let run = 1; run <= 2 || (states === 0 && run <= 10); run++) {
      const seed = 16 * run - 1;
      const options = { seed, steps: 600, nodes: 3, faults: faultNames, drawChecks: true };
      const { found, reached, completed } = await simulate(system, options);
      expect(found && { ...found, seed, trace: [] }).toBeUndefined();
      states += { ...reached, ...completed }['large delete in progress'] ?? 0;
    }
    expect(states).toBeGreaterThan(0);
  },
);

test('the monitor accepts a delete in progress, unless the store will miss some of its keys', () => {
  const verdictWith = (rangeEnd: string) => {
    let state = tracedEtcd.upgraded?.(initialState, Infinity) as EtcdState;
    const run = (command: Uint8Array): void => {
      state = tracedEtcd.apply(state, command, 0).state as EtcdState;
    };
    for (const prefix of 'abc') {
      const success = Array.from({ length: 100 }, (_, i) => ({ put: { key: prefix + i } }));
      run(commandOf('txn', txnRequest.encode({ success })));
    }
    run(commandOf('deleteRange', deleteRequest.encode({ key: 'a', rangeEnd: 'd' })));
    Object.assign(state.deletions?.pending[0] ?? {}, { rangeEnd });
    const monitor = new EtcdMonitor();
    monitor.committed(state, 0);
    return monitor.hasFailed;
  };
  expect(['d', 'c'].map(verdictWith)).toEqual([false, true]);
});

const expiresAtOnce = (monitor: EtcdMonitor): void => {
  const { state } = tracedEtcd.apply(initialState, commandOf('grant', grantRequest.encode({ id: '1', ttl: 2 })), 0);
  monitor.promised('1', 200);
  monitor.committed(tracedEtcd.expiry?.sweep(state, 10_000) as EtcdState, 1);
};

const canceled = watchResponse.decode(watchResponse.encode({ canceled: true, compactRevision: 5 }));

test.each<[string, (monitor: EtcdMonitor) => void]>([
  ['no lease expires before', expiresAtOnce],
  ['a read returns', (monitor) => monitor.read(1, [keyValue.decode(keyValue.encode({ key: 'k' }))])],
  ['a watch ends only', (monitor) => monitor.watched({ key: 'a', end: 'b', next: 1 }, 0, canceled)],
  ['a replica installs only', (monitor) => monitor.committed({ ...initialState, sequence: 1 }, 0)],
])('the rule "%s ..." can fail', (rule, act) => {
  const monitor = new EtcdMonitor();
  act(monitor);
  expect(monitor.judge(0)).toMatchObject({ left: { rule: expect.stringContaining(rule) } });
});
