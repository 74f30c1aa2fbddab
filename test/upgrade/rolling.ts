/** The tests of rolling upgrades from earlier releases, in any size. */
import { expect, it } from 'vitest';
import { releases, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { rollingUpgrade, upgradedSystems } from '../../bench/upgrade/rolling-upgrade.js';
import { campaignOnly } from '../campaign-size.js';

const from = (release: keyof typeof releases, systems: readonly (typeof upgradedSystems)[number][]) =>
  systems.map((system) => ({ release, system }));

/** CI upgrades from the latest release. Its groups of IronKV run Raft too. */
const upgrades = [
  ...from(
    '0.6.0',
    upgradedSystems.filter((system) => system !== 'raft'),
  ),
  ...campaignOnly(
    ...from('0.6.0', ['raft']),
    ...(['0.5.0', '0.4.0', '0.3.0', '0.2.0'] as const).flatMap((release) => from(release, upgradedSystems)),
    ...from('4e1366ef', ['ironrsm', 'ironkv']),
  ),
];

export const itUpgrades = (operations: number, inFlight: number): void =>
  it.for(upgrades)(
    '$system is upgraded from $release, with a killed node and clients of both builds, loses nothing, and then has key versions',
    async ({ release, system }, { skip }) => {
      const missing = whyNoBuild(releases[release]);
      skip(missing !== undefined, missing);
      const report = await rollingUpgrade({ from: releases[release], system, operations, inFlight });
      expect(report).toMatchObject({ lost: 0, violations: 0, mistake: null });
      expect(report.answered).toBeGreaterThanOrEqual(operations);
      expect(report.stages.map((stage) => stage.old > 0 && stage.new > 0)).toEqual([true, true, true, true, true]);
      expect(report.keyVersions).toEqual({ mixed: release !== '4e1366ef', upgraded: [true, true, true] });
    },
  );
