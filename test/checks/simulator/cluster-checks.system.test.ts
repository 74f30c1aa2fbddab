/** The stores' own checks have self-tests in each tier, and a dropped verdict fails them. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { OutcomeLedger } from '../../../src/checks/key-value/outcome-ledger.js';
import { RedisWorkload } from '../../../src/checks/redis/workload.js';
import { StoreChecks } from '../../../src/checks/simulator/checkers/store-checks.js';
import { tryClusterChecks } from '../../../src/checks/simulator/self-tests/cluster-checks.js';
import { runOf, tryCanaries } from '../../../src/checks/simulator/self-tests/self-tests.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { loadSystem } from '../../../src/cluster/registry/systems.js';
import { EtcdMonitor } from '../../../src/etcd/checks/monitor.js';
import { KvModelCheck } from '../../../src/replication/checks/simulation/kv-model.js';
import { holds } from '../../../src/spec/check.js';
import { campaignOnly } from '../../campaign-size.js';
import { lockSimulation } from '../../lock/lock.js';
import type { AnySystem } from '../../upgrade/behavior.js';

afterEach(() => void vi.restoreAllMocks());

describe.each(['full', 'light'] as const)('the self-tests of %s runs', (tier) => {
  const rulesOf = async (name: string, application?: string): Promise<readonly (string | undefined)[]> => {
    const system = await ((await loadSystem(name)) as AnySystem).simulated(application);
    const runs = Array.from({ length: 16 }, (_, i) => runOf(tier, i));
    return [...(await tryClusterChecks(system, simulate, runs)).values()].sort();
  };
  const containing = (parts: readonly string[]): readonly unknown[] =>
    parts.map((part) => expect.stringContaining(part));
  const ofStores = ['key-value model', 'not executed', ...(tier === 'full' ? ['a restore', 'no key expires'] : [])];

  it.each([['raft', 2], ['ironkv', 1], ...campaignOnly(['ironrsm', 2], ['wormpaxos', 2], ['ironkv-replicated', 1])])(
    'break a rule of each check of %s',
    async (name, redisChecks) => {
      const ofListings = name.startsWith('ironkv') ? ['a page has', 'a paused host'] : [];
      const rules = ofStores.toSpliced(1, 0, ...ofListings);
      expect(await rulesOf(name)).toEqual(containing([...rules, ...Array<string>(redisChecks).fill('Redis model')]));
    },
  );

  it.each(['raft', ...campaignOnly('ironrsm', 'wormpaxos')])(
    'break a rule of each check of etcd on %s',
    async (name) => {
      expect(await rulesOf(name, 'etcd')).toEqual(
        containing(['a call has', 'a command has', 'not executed', 'a watch receives', 'an outage', 'no power loss']),
      );
    },
  );

  it('report nothing if those checks drop their verdicts', async () => {
    for (const { prototype } of [OutcomeLedger, KvModelCheck, RedisWorkload])
      vi.spyOn(prototype, 'judge').mockReturnValue(undefined);
    for (const { prototype } of [EtcdMonitor, StoreChecks]) vi.spyOn(prototype, 'judge').mockReturnValue(holds);
    expect(new Set([...(await rulesOf('raft')), ...(await rulesOf('raft', 'etcd'))])).toEqual(new Set([undefined]));
  });

  it('fail if a wrong observation goes unreported', async () => {
    const selfTests = { 'a wrong reply': () => undefined };
    const draw: typeof lockSimulation.draw = (...args) => ({ ...lockSimulation.draw(...args), selfTests });
    const { silent } = await tryCanaries({ ...lockSimulation, draw }, simulate, {}, [tier]);
    expect(silent).toEqual([expect.stringContaining('a wrong reply was planted, but the checks reported nothing.')]);
  });
});
