/** Faults that follow events. */
import { describe, expect, it } from 'vitest';
import type { Trigger } from '../../../src/checks/simulator/faults/triggers.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { systemOf } from '../../../src/define/define-system.js';
import { reliable } from '../../../src/define/transformers/index.js';
import { networks } from '../../../src/protocol/network.js';
import { E } from '../../../src/spec/prelude.js';
import { lock } from '../../../systems/lock/system.js';
import { lockServ, lockServReliable } from '../../../systems/lockserv/system.js';
import { unshrunk } from '../../refinement/broken-systems.js';
import { goodRuns, runOf } from '../../transformers/runs.js';

const always = (fault: Trigger['fault'], after: string): readonly Trigger[] => [{ fault, after, chance: 1 }];

describe('a trigger', () => {
  it.each(['isolate', 'restart', 'power'] as const)('%s strikes, heals, and counts as a fault', async (fault) => {
    const run = runOf(1, [], { steps: 150, triggers: always(fault, 'take') });
    const { found, reached, faultsFired, livenessSteps } = await simulate(await lockServReliable.simulated(), run);
    expect(found).toBeUndefined();
    expect(reached[`${fault} after take`]).toBeGreaterThan(0);
    expect(faultsFired[fault === 'isolate' ? 'partition' : fault]).toBe(reached[`${fault} after take`]);
    expect(livenessSteps).toBeGreaterThan(0);
  });

  it('follows a sync, for which nodes get disks', async () => {
    const triggers = [{ fault: 'power', after: 'sync', chance: 0.1 }] as const;
    expect((await goodRuns(await lock.simulated(), 1, [], { triggers }))['power after sync']).toBeGreaterThan(0);
  });

  it('crashes only a minority, also beside the crash fault', async () => {
    const run = runOf(1, ['crash'], { nodes: 5, strengths: { crash: 1 }, triggers: always('crash', 'ask') });
    expect((await simulate(await lockServReliable.simulated(), run)).faultsFired.crash).toBe(2);
  });

  it('takes the packets of the step, and is kept in the counterexample', async () => {
    const claiming = systemOf({
      ...lockServ.parts,
      simulation: async () => ({
        ...(await lockServ.simulated()),
        claims: { safeUnder: networks, liveUnder: networks },
      }),
    });
    await goodRuns(await claiming.simulated(), 1, []);
    const run = runOf(1, [], { triggers: always('isolate', 'release'), strengths: { delay: 0.5 } });
    const counterexamples = await claiming.counterexamples();
    const made = await counterexamples.make(run, unshrunk);
    if (E.isLeft(made)) throw new Error(made.left);
    expect(made.right.counterexample).toMatchObject({
      version: 6,
      violation: { code: 'NO_PROGRESS' },
      run: { triggers: run.triggers, strengths: run.strengths },
    });
    expect(await counterexamples.replay(made.right.counterexample)).toMatchObject({ right: { same: true } });
  });

  it('changes nothing in a run in which it never strikes', async () => {
    const system = await lockServReliable.simulated();
    const run = runOf(2, ['loss', 'partition']);
    const idle = await simulate(system, { ...run, triggers: always('isolate', 'ignore') });
    expect(idle.traceHash).toBe((await simulate(system, run)).traceHash);
    expect(idle.reached['isolate after ignore']).toBe(0);
  });

  it("of a system follows the system's own event, in runs that allow its fault", async () => {
    const { simulation } = lockServ.parts;
    if (typeof simulation === 'function') throw new Error('expected a short simulation');
    const declaring = systemOf({
      ...lockServ.parts,
      simulation: {
        ...simulation,
        events: { holds: ({ after }) => after.role.tag === 'holding' },
        triggers: always('isolate', 'holds'),
      },
    });
    const system = await reliable(declaring).simulated();
    expect((await goodRuns(system, 1, ['partition']))['isolate after holds']).toBeGreaterThan(0);
    expect(await goodRuns(system, 1, ['loss'])).not.toHaveProperty('isolate after holds');
  });
});
