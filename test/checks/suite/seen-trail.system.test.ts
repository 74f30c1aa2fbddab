/** A replica of a user's service keeps a trail of unconfirmed batches, and the judge compares only its outline. */

import { expect, it } from 'vitest';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { SeenParts } from '../../../src/checks/suite/seen-parts.js';
import { loadSystem } from '../../../src/cluster/registry/systems.js';
import { campaignOnly } from '../../campaign-size.js';
import type { AnySystem } from '../../upgrade/behavior.js';

it.each([['ironrsm', 'executor'], ...campaignOnly(['raft', 'executor'], ['wormpaxos', 'upper.executor'])])(
  '%s declares each part of a trail that the judge does not compare',
  async (name, executor) => {
    const system = (await loadSystem(name)) as AnySystem;
    const parts = new SeenParts(await system.simulated('diverging'));
    const { found } = await simulate(parts.watched, { seed: 2, steps: 600, faults: [], nodes: 3 });
    expect(found).toBeUndefined();
    expect(parts.altered, 'the run must sample a trail').toContain(`${executor}.trail.stages.*.bytes`);
    expect(parts.unseen).toEqual([]);
  },
);
