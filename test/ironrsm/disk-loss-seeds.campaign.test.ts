/** Seeds with disk losses that once failed. */
import { expect, it } from 'vitest';
import { simulateDiskLosses } from './disk-losses.js';

it("the check of key versions does not count a leap of the log's clock toward TTLs", async () => {
  const { found, faultsFired } = await simulateDiskLosses(289, 1000);
  expect(found).toBeUndefined();
  expect(faultsFired.date).toBeGreaterThan(0);
});
