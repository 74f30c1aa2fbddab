import { expect, it } from 'vitest';
import { simulateDiskLosses } from './disk-losses.js';

it("host and protocol agree after promises that put the log's time below zero", async () => {
  expect((await simulateDiskLosses(9, 1000)).found).toBeUndefined();
});
