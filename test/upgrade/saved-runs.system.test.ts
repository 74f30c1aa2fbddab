/**
 * A regression is only a seed. If the simulator drew another run from it, the user's test would still pass, but would
 * no longer test the failure that it was saved for.
 */
import { describe, expect, it } from 'vitest';
import { outcomeOf } from '../../bench/fixtures/expected.js';
import { readRegressions } from '../../src/checks/suite/regressions.js';
import { systemNamed } from '../../src/registry/systems.js';
import { sized } from '../campaign-size.js';
import { rowsOf, unpackedFixtures } from './fixtures.js';

const pathOf = unpackedFixtures();

/** CI replays the first run of each system, and the others if they are short. */
const stepsMax = sized(400, Infinity);

describe('the regressions of an earlier release', () => {
  const rows = rowsOf(({ savedRuns }) => savedRuns);

  const isInCi = ({ release, system }: (typeof rows)[number]): boolean =>
    ['ironrsm', 'lock'].includes(system) ||
    (release === '0.2.0' && !/^(ironkv|raft|lockserv-.*|wormpaxos|wormtx)$/.test(system)) ||
    (release === '0.6.0' && ['ironkv', 'raft'].includes(system));

  it.each(sized(rows.filter(isInCi), rows))(
    'replay as the same runs: $release, $system',
    async ({ release, file, system, outcomes }) => {
      const simulation = await (await systemNamed(system)).simulation('host');
      const { runs } = readRegressions(pathOf(release, file), system);
      expect(runs).toHaveLength(outcomes.length);
      for (const [i, run] of runs.entries())
        if (i === 0 || Number(outcomes[i]?.steps) <= stepsMax)
          expect(outcomeOf(await simulation.run(run))).toEqual(outcomes[i]);
    },
  );

  it('include restarts, power failures and nodes that lose their state', () => {
    const fired = rows.flatMap(({ outcomes }) => outcomes.flatMap((outcome) => Object.keys(outcome.fired as object)));
    expect(fired).toEqual(expect.arrayContaining(['restart', 'power', 'forget']));
  });
});
