/** Sizes the refinement suite: two short runs in CI. A campaign has more, and must reach every goal. */
import { fileURLToPath } from 'node:url';
import type { System } from '../../src/define/define-system.js';
import type { ActionTypes, SystemTypes, TypedSystem } from '../../src/index.js';
import { type RefinementSuiteOptions, refinementSuite } from '../../src/vitest/index.js';
import { sized } from '../campaign-size.js';

/** Seed 3 draws the differential tests. Every run compares the whole state at its end. */
const small: RefinementSuiteOptions = { seed: 3, runs: 2, lightRuns: 0, steps: 150, codecRuns: 50, scheduleRuns: 0 };

/** Declares the suite of `system`. `inCi` overrides the small size, or names the goals that it reaches. */
export const sizedSuite = (
  system: System,
  inCi: RefinementSuiteOptions = {},
  inCampaign: RefinementSuiteOptions = {},
): Promise<void> =>
  refinementSuite(system as TypedSystem<ActionTypes & SystemTypes>, {
    drawChecks: true,
    timeoutMs: sized(300_000, 1_800_000),
    regressions: fileURLToPath(new URL('../regressions.json', import.meta.url)),
    ...sized({ ...small, ...inCi }, inCampaign),
  });
