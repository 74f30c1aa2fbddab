/** Raft makes progress while syncs take longer than its election timeout. */
import { afterEach, expect, it, vi } from 'vitest';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { Timeouts } from '../../systems/raft/host/timeouts.js';
import { campaignOnly, sized } from '../campaign-size.js';

afterEach(() => vi.restoreAllMocks());

/** A fifth of the default times, so 140 ms stands for 700 ms. */
const times = { electionTimeoutMs: 100, heartbeatPeriodMs: 20, receiveMax: 256 };

/** With one request for each round trip, the Redis clients of some seeds would never be served within their timeout. */
const roomy = {
  inflightEntriesMax: 2048,
  inflightBytesMax: 1 << 22,
  catchUpOpsMax: 64,
  catchUpBytesMax: 1 << 18,
  pipelineMax: 4,
  batchRequestsMax: 64,
  batchBytesMax: 1 << 18,
};

const run = async (name: string, lastingSyncMs: readonly number[], seed: number) => {
  const parameters = { ...times, ...(name === 'raft' && roomy) };
  const simulation = await (await systemNamed(name)).simulation('host', undefined, { lastingSyncMs, parameters });
  const nodes = name === 'ironkv-replicated' ? 1 : Math.max(3, lastingSyncMs.length);
  return simulation.run({ seed, nodes, steps: 300, faults: [], drawChecks: true });
};

it.each([
  ['raft', [140]],
  ['vard', [400, 400, 1]],
  ['vard', [1, 400, 400]],
  ...campaignOnly(
    ['ironkv-replicated', [170]],
    ['vard', [600]],
    ['vard', [1, 300, 1, 300, 300]],
    ['raft', [1, 200, 200]],
  ),
])('%s makes progress with syncs of %j ms', async (name, syncMs) => {
  for (let seed = 1; seed <= sized(1, 10); seed++) expect((await run(name, syncMs, seed)).found).toBeUndefined();
});

it('makes no progress with fixed timeouts', async () => {
  vi.spyOn(Timeouts.prototype, 'stretchedMs').mockReturnValue(0);
  expect((await run('vard', [140], 1)).found).toMatchObject({ code: 'NO_PROGRESS' });
});
