/** The switchover in the simulator, on tally's version 2 and on three wrong versions of it. */
import { describe, expect, it } from 'vitest';
import { headOf, runOptionsOf } from '../../src/checks/counterexamples/plain-form.js';
import { type FaultName, simulate } from '../../src/index.js';
import { migrate, tallyV2, v2 } from './tally/v2.js';
import type { Variant } from './tally/v2-protocol.js';

const options = (seed: number, faults: readonly FaultName[]) => ({ seed, steps: 500, nodes: 3, faults });

describe('a simulated cluster with a switchover', () => {
  it('switches at one log position, under lost packets, restarts and power failures', async () => {
    const system = await v2.simulated();
    const faults: readonly FaultName[] = ['loss', 'duplicate', 'restart', 'power', 'stranger'];
    let switches = 0;
    let crashPoints = 0;
    for (let seed = 1; seed <= 8; seed++) {
      const result = await simulate(system, options(seed, faults));
      expect(result.found).toBeUndefined();
      switches += result.reached['version 2 active'] ?? 0;
      crashPoints += result.crashPoints;
    }
    expect(switches).toBeGreaterThan(8);
    expect(crashPoints).toBeGreaterThan(0);
  });

  it('stays at version 1 in a run that is held there', async () => {
    const system = await v2.simulated();
    expect((await simulate(system, options(1, []))).reached['version 2 active']).toBeGreaterThan(0);
    const held = await simulate(system, { ...options(1, []), holdVersion: 1 });
    expect(held.found).toBeUndefined();
    expect(held.reached).not.toHaveProperty(['version 2 active']);
  });

  it('replays a counterexample with the protocol version under which it was saved', () => {
    const [before, after] = [1, 2].map((version) => headOf('tally', options(1, []), undefined, version));
    expect(runOptionsOf(before.run)).toMatchObject({ right: { holdVersion: 1 } });
    expect(runOptionsOf(after.run)).toMatchObject({ right: { holdVersion: 2 } });
  });

  it.each<[Variant['bug'] & string, string]>([
    ['anySource', 'a node uses a protocol version only after all members support it'],
    ['outsideTheLog', "each sum follows from the leader's log"],
    ['goesBack', 'the active protocol version never decreases, and never exceeds the version of the build'],
  ])('catches the bug %s', async (bug, rule) => {
    const system = await tallyV2({ bug }, { migrate }).simulated();
    const rules: (string | undefined)[] = [];
    for (let seed = 1; seed <= 20 && !rules.includes(rule); seed++)
      rules.push((await simulate(system, options(seed, bug === 'anySource' ? ['stranger'] : []))).found?.rule);
    expect(rules).toContain(rule);
  });
});
