/** The test of a rolling upgrade from the last release, in any size. */
import { expect, it } from 'vitest';
import { lastRelease, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { rollingUpgrade } from '../../bench/upgrade/rolling-upgrade.js';

export const itUpgrades = (operations: number, inFlight: number): void =>
  it.for(['ironrsm', 'ironkv'] as const)(
    '%s is upgraded from the last release, with a killed node and clients of both builds, loses nothing, and then has key versions',
    async (system, { skip }) => {
      const missing = whyNoBuild(lastRelease);
      skip(missing !== undefined, missing);
      const report = await rollingUpgrade({ from: lastRelease, system, operations, inFlight });
      expect(report).toMatchObject({ lost: 0, violations: 0, mistake: null });
      expect(report.answered).toBeGreaterThanOrEqual(operations);
      expect(report.stages.map((stage) => stage.old > 0 && stage.new > 0)).toEqual([true, true, true, true, true]);
      expect(report.keyVersions).toEqual({ mixed: false, upgraded: [true, true, true] });
    },
  );
