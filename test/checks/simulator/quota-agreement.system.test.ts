/** Simulated nodes exchange their memory limits and agree on a quota, as real nodes do. */
import { afterEach, expect, it, vi } from 'vitest';
import { QuotaAgreement } from '../../../src/checks/simulator/checkers/quota-agreement.js';
import { Upgrades } from '../../../src/checks/simulator/checkers/upgrades.js';
import { MemoryQuota } from '../../../src/node/memory-quota.js';
import { Random } from '../../../src/platform/random.js';
import type { NodeHealth } from '../../../src/refinement/health.js';
import type { HostTypes } from '../../../src/refinement/system-types.js';
import { holds } from '../../../src/spec/check.js';
import { endPoint } from '../../../src/spec/endpoint.js';
import { natMax } from '../../../src/spec/nat.js';
import { ironrsm } from '../../../systems/ironrsm/index.js';
import { firstFound } from '../../transformers/runs.js';

afterEach(() => void vi.restoreAllMocks());

it("finds a leader that ignores the other replicas' limits", async () => {
  vi.spyOn(MemoryQuota.prototype, 'receive').mockReturnValue(false);
  // Nodes that wait for a rolling upgrade have no quota.
  const { starts } = Upgrades.prototype;
  vi.spyOn(Upgrades.prototype, 'starts').mockImplementation(function (this: Upgrades, host) {
    starts.call(this, host);
    return starts.call(this, host);
  });
  const plain = await ironrsm.simulated();
  const system: typeof plain = { ...plain, draw: (...args) => ({ ...plain.draw(...args), hasQuotas: true }) };
  const options = {
    steps: 100,
    nodes: 3,
    drawChecks: true,
    strengths: { restart: 0.01 },
    systemOptions: { app: 'kv', changes: false },
  };
  expect(JSON.stringify(await firstFound(system, ['restart'], options))).toContain('lowest memory limit');
});

it("reports a quota that is raised above a replica's limit", () => {
  const [leader, follower] = [endPoint('10.0.0.1:1'), endPoint('10.0.0.2:1')];
  const health: NodeHealth = {
    members: [leader, follower],
    leader: { view: '1', address: leader },
    memory: { limitBytes: 1 },
    owed: 0,
    figures: {},
  };
  const message = (bytes: number) => ({ tag: 'quota', bytes });
  const switchover = { message, active: () => 1, quota: { since: 1, message } };
  const agreement = new QuotaAgreement<HostTypes>(
    switchover,
    new Map([[leader, { state: 0, health, gate: { crashed: false } }]]),
    new Random(1),
  );
  const { bytes } = agreement.limitOf(follower);
  expect(agreement.offers(leader, message(bytes))).toEqual(holds);
  expect(agreement.offers(leader, message(natMax))).toMatchObject({ left: { evidence: { smaller: [follower] } } });
});
