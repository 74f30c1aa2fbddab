/** `raft` and `primaryBackup` switch their protocol version inside a transformer too, and then confirm results. */
import { afterEach, expect, it, vi } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { safeFaults } from '../../src/checks/simulator/faults/faults-of-network.js';
import { primaryBackup, reliable, seqNum } from '../../src/define/transformers/index.js';
import { S, service } from '../../src/index.js';
import { HeldResults } from '../../src/node/confirmation/held-results.js';
import { raft } from '../../systems/raft/transformer.js';
import { campaignOnly, sized } from '../campaign-size.js';
import { goodRuns } from '../transformers/runs.js';

afterEach(() => vi.restoreAllMocks());

const api = service({
  name: 'count',
  init: 0,
  requests: { add: { returns: S.nat, apply: (n: number) => [n + 1, n + 1] } },
});

it.each([
  ['seqNum(raft(api))', () => seqNum(raft(api))],
  ...campaignOnly(['reliable(raft(api))', () => reliable(raft(api))]),
  ['seqNum(reliable(primaryBackup(api)))', () => seqNum(reliable(primaryBackup(api)))],
])('%s keeps its spec across the switch', { timeout: 600_000 }, async (name, make) => {
  const marked = vi.spyOn(HeldResults.prototype, 'mark');
  const system = await make().simulated();
  await goodRuns(system, sized(3, 50), safeFaults(system.claims, faultNames), { reboots: true });
  expect(marked.mock.calls.length > 0).toBe(name.includes('raft'));
});
