/** Each of the simulator's checks of outages finds the bug that it is for. */
import { afterEach, expect, test, vi } from 'vitest';
import type { FaultName } from '../../src/checks/simulator/faults/faults.js';
import type { RunOptions } from '../../src/checks/simulator/run-result.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { loadSystem } from '../../src/cluster/registry/systems.js';
import { grantRequest } from '../../src/etcd/api/messages.js';
import { EtcdMonitor } from '../../src/etcd/checks/monitor.js';
import { NodeGateways } from '../../src/etcd/checks/node-gateways.js';
import { tracedEtcd } from '../../src/etcd/checks/traced.js';
import { Replica } from '../../src/etcd/gateway/replica.js';
import { commandOf } from '../../src/etcd/store/commands.js';
import { type EtcdState, initialState } from '../../src/etcd/store/state.js';
import { CommitWait } from '../../src/node/judged-steps.js';
import { SharedOrderedMap } from '../../src/protocol/maps/shared-ordered-map.js';
import type { ServiceTypes } from '../../src/replication/refinement/types.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { campaignOnly } from '../campaign-size.js';
import type { AnySystem } from '../upgrade/behavior.js';

afterEach(() => void vi.restoreAllMocks());

/** Stores every lease with this count of grace periods. The application itself may be frozen, so it takes no spy. */
const miscount = (extensions: number): void => {
  const { set } = SharedOrderedMap.prototype;
  vi.spyOn(SharedOrderedMap.prototype, 'set').mockImplementation(function (this: unknown, key, value) {
    return set.call(this, key, value?.endsAtMs === undefined ? value : { ...value, extensions });
  });
};

/** Injects a bug, by the start of the rule that it breaks. */
const bugs = {
  'after an outage, a client has time': () => miscount(100),
  'an abandoned lease ends': () => miscount(0),
  'a restarted node serves nothing': () => {
    const { local } = Replica.prototype;
    vi.spyOn(Replica.prototype, 'local').mockImplementation(function (this: Replica, done) {
      this.hasCaughtUp = true;
      local.call(this, done);
    });
  },
  'a node delivers events or reports': () => vi.spyOn(Replica.prototype, 'checkLeader').mockReturnValue(),
  'no power loss undoes': () => vi.spyOn(CommitWait.prototype, 'wait').mockImplementation((_, callback) => callback()),
};

type Rule = keyof typeof bugs;

const granted = (id: string): EtcdState => {
  const grant = commandOf('grant', grantRequest.encode({ id, ttl: 2 }));
  return tracedEtcd.apply(tracedEtcd.upgraded?.(initialState, 4), grant, 0).state as EtcdState;
};

/** A lease goes through several outages, and then a node restarts with an empty store and reaches nobody. */
const scenario = (): { readonly monitor: EtcdMonitor; readonly gateways: NodeGateways } => {
  const monitor = new EtcdMonitor();
  const gateways = new NodeGateways(monitor, () => undefined, { soon: (callback) => callback(), nowMs: () => 0 });
  let state = granted('1');
  for (let tick = 0; tick < 6; tick++) state = tracedEtcd.expiry?.sweep(state, 1000 * tick) as EtcdState;
  gateways.committed(state);
  monitor.answered(1, 2);
  gateways.started({
    host: endPoint('10.0.0.1:1'),
    steps: { onStep: () => undefined, afterSync: (callback) => callback() },
    state: () => ({ executor: { machine: { app: initialState } } }) as ServiceTypes['state'],
  });
  for (let tick = 0; tick < 15; tick++) gateways.tick();
  return { monitor, gateways };
};

test.each((Object.keys(bugs) as Rule[]).slice(0, -1))('the rule "%s ..." can fail', (rule) => {
  bugs[rule]();
  expect(scenario().monitor.judge(0)).toMatchObject({ left: { rule: expect.stringContaining(rule) } });
});

test('the scenario passes without a bug, until another history replaces the revealed one', () => {
  const { monitor, gateways } = scenario();
  expect(E.isRight(monitor.judge(0))).toBe(true);
  gateways.committed(granted('2'));
  expect(monitor.judge(0)).toMatchObject({ left: { rule: expect.stringContaining('no power loss undoes') } });
});

test.each(
  campaignOnly<[Rule, string, number, FaultName[], Partial<RunOptions>]>(
    ['no power loss undoes', 'ironrsm', 1, ['power'], { strengths: { power: 1 }, drawChecks: true }],
    ['a restarted node serves nothing', 'raft', 3, ['restart'], {}],
    ['after an outage, a client has time', 'raft', 3, ['restart', 'partition'], {}],
    [
      'a node delivers events or reports',
      'raft',
      3,
      ['crash'],
      { steps: 2500, strengths: { crash: 1 }, drawChecks: true },
    ],
  ),
)('a simulation finds a bug against the rule "%s ..."', async (rule, name, nodes, faults, options) => {
  const system = await ((await loadSystem(name)) as AnySystem).simulated('etcd');
  bugs[rule]();
  let broken: string | undefined;
  for (let seed = 1; seed <= 40 && broken === undefined; seed++)
    broken = (await simulate(system, { seed, steps: 400 * nodes, nodes, faults, ...options })).found?.rule;
  expect(broken).toContain(rule);
});
