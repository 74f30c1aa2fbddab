import { expect, it } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { simulateDiskLosses } from './disk-losses.js';

it.runIf(isCampaign)("host and protocol agree after promises that put the log's time below zero", async () => {
  expect((await simulateDiskLosses(9, 1000)).found).toBeUndefined();
});
