/** The tests of rolling upgrades from the last release, in any size. */
import { expect, it } from 'vitest';
import { lastRelease, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { rollingUpgrade, upgradedSystems } from '../../bench/upgrade/rolling-upgrade.js';
import { campaignOnly } from '../campaign-size.js';

/** CI leaves out Raft, which the groups of IronKV run too. */
const upgrades = upgradedSystems.flatMap((system) => (system === 'ironrsm' ? [system] : campaignOnly(system)));

export const itUpgrades = (operations: number, inFlight: number): void =>
  it.for(upgrades)(
    '%s is upgraded from the last release, with a killed node and clients of both builds, loses nothing, and then has key versions',
    async (system, { skip }) => {
      const missing = whyNoBuild(lastRelease);
      skip(missing !== undefined, missing);
      const report = await rollingUpgrade({ from: lastRelease, system, operations, inFlight });
      expect(report).toMatchObject({ lost: 0, violations: 0, mistake: null });
      expect(report.answered).toBeGreaterThanOrEqual(operations);
      expect(report.stages.map((stage) => stage.old > 0 && stage.new > 0)).toEqual([true, true, true, true, true]);
      expect(report.keyVersions).toEqual({ mixed: true, upgraded: [true, true, true] });
    },
  );
