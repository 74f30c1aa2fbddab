/** 300 seeds. Select one half with `-t`, to run the two side by side. */
import { describe, it } from 'vitest';
import { expectToSurviveDiskLosses } from './disk-losses.js';

const runs = 30;

describe.each([
  ['first half', 1],
  ['second half', 151],
])('rollbacks, truncations and wrong dates on a minority, %s', (_, first) => {
  const firstSeeds = Array.from({ length: 5 }, (_, i) => first + i * runs);
  it.each(firstSeeds)(
    'violate nothing from seed %i on',
    (seed) => expectToSurviveDiskLosses(seed, runs, 1000),
    3_600_000,
  );
});
