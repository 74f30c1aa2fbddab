/** The report of `check` when the time ends before the first simulated run does. */
import { expect, it } from 'vitest';
import { simulationPhase } from '../../src/cli/commands/check/simulation-phase.js';
import { verdictOf } from '../../src/cli/commands/check/verdict.js';

it('says that no run finished, and does not list faults as never injected', async () => {
  const limits = { clock: () => 1, endMs: 0, fullRunEndMs: 0, runsEndMs: 0, selfTestsEndMs: 0 };
  const { lines } = verdictOf('lock', [await simulationPhase('lock', { seed: 1 }, limits)], []);
  expect(lines[0]).toMatch(/^INCONCLUSIVE lock: no simulated run finished/);
  expect(lines).toContain('  the cluster and its faults: no simulated run finished');
  expect(lines.join('\n')).not.toMatch(/never injected|never reached|never took|applied to no run/);
});
