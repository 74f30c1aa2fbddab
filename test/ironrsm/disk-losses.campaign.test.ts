/** IronRSM on disks that lose durable data, in 90 seeds. */
import { describe, it } from 'vitest';
import { expectToSurviveDiskLosses } from './disk-losses.js';

describe('rollbacks, truncations and wrong dates on a minority', () => {
  it.each([151, 181, 211])('violate nothing from seed %i on', (seed) => expectToSurviveDiskLosses(seed, 30, 1000));
});
