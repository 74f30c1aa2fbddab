import { expect, it } from 'vitest';
import { expectToSurviveDiskLosses, simulateDiskLosses } from './disk-losses.js';

it('replicas whose disks are rolled back or truncated rejoin, and nothing is lost', () =>
  expectToSurviveDiskLosses(3, 3, 800));

it("the check of key versions does not count a leap of the log's clock toward TTLs", async () => {
  const { found, faultsFired } = await simulateDiskLosses(289, 1000);
  expect(found).toBeUndefined();
  expect(faultsFired.date).toBeGreaterThan(0);
});
