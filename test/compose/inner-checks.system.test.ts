/** A wrapper passes its steps on to the checks of the inner system's simulation. */
import { expect, it } from 'vitest';
import { seqNum } from '../../src/define/transformers/index.js';
import { ironkv } from '../../systems/ironkv/index.js';
import { ironkvReplicated } from '../../systems/ironkv/replicated/system.js';
import { ironrsm } from '../../systems/ironrsm/index.js';
import { isCampaign } from '../campaign-size.js';
import { goodRuns } from '../transformers/runs.js';

const compared = 'reply compared with the key-value model';

it('seqNum keeps the reply checks of IronRSM', async () => {
  const options = { nodes: 3, systemOptions: { app: 'kv', changes: false } };
  expect((await goodRuns(await seqNum(ironrsm).simulated(), 1, ['duplicate'], options))[compared]).toBeGreaterThan(0);
});

it.runIf(isCampaign)('seqNum keeps the reply and TTL checks of IronKV', async () => {
  const reached = await goodRuns(await seqNum(ironkv).simulated(), 1, ['date'], { nodes: 2, strengths: { date: 1 } });
  expect(reached[compared]).toBeGreaterThan(0);
  expect(reached['TTL compared with real time']).toBeGreaterThan(0);
});

it.runIf(isCampaign)('the clients of replicated IronKV use key versions', async () => {
  const reached = await goodRuns(await ironkvReplicated.simulated(), 2, [], { nodes: 2, steps: 800 });
  expect(reached['key version issued']).toBeGreaterThan(0);
  expect(reached[compared]).toBeGreaterThan(0);
});
