/** Two replicated groups of real processes under Redis load. `npm run bench -- group-failover` reports the pause. */
import { expect, it } from 'vitest';
import { groupFailover } from '../../bench/group-failover/scenario.js';
import { sized } from '../campaign-size.js';

it('loses no acknowledged write when both leaders are killed during a move and one loses its disk', async () => {
  // With the default timers, an overloaded machine would keep electing leaders.
  const parameters = { electionTimeoutMs: 1500, heartbeatPeriodMs: 400 };
  const result = await groupFailover({ parameters, clients: 12, thinkMs: sized(50, 2), commands: sized(150, 5000) });
  expect(result).toMatchObject({ lost: 0, linearizable: 'linearizable', violations: 0, errors: [] });
  expect(result.moves).toBeGreaterThan(0);
});
