/** `replicated(system)` on systems other than IronKV, and the invariants that no plant of IronKV trips. */
import { describe, expect, it } from 'vitest';
import { store } from '../../examples/handlers-store.js';
import { type FaultName, faultNames, type RunResult, simulate } from '../../src/checks/index.js';
import { type ActionTypes, everyHost, type SystemTypes, systemOf, type TypedSystem } from '../../src/index.js';
import { lock } from '../../systems/lock/system.js';
import { replicated } from '../../systems/raft/index.js';
import { sized } from '../campaign-size.js';

const run = async <T extends ActionTypes & SystemTypes>(
  system: TypedSystem<T>,
  seed: number,
  faults: readonly FaultName[],
  parameters = {},
): Promise<RunResult> => simulate(await system.simulated(), { seed, steps: 300, nodes: 2, faults, parameters });

const seeds = Array.from({ length: sized(1, 40) }, (_, i) => i + 1);
const faults = sized<readonly FaultName[]>(['loss', 'duplicate', 'reorder', 'partition', 'crash'], faultNames);

describe('replicated(system)', () => {
  it.each(seeds)('serves the clients of a system with boot, timers and randomness, seed %i', async (seed) => {
    const { found, reached } = await run(replicated(store), seed, faults);
    expect(found).toBeUndefined();
    expect(reached['packet relayed']).toBeGreaterThan(0);
    expect(reached.admit).toBeGreaterThan(0);
  });

  it("reports an invariant of the inner system under that invariant's name", async () => {
    const cluster: typeof lock.parts.cluster = (constants) => {
      const model = lock.parts.cluster(constants);
      const never: (typeof model.invariants)[number] = everyHost('no epoch is above 2', 'this test', ({ epoch }) =>
        epoch > 2 ? { epoch } : undefined,
      );
      return { ...model, invariants: [...model.invariants, never] };
    };
    const { found } = await run(replicated(systemOf({ ...lock.parts, cluster })), 1, []);
    expect(found).toMatchObject({ code: 'INVARIANT', rule: 'no epoch is above 2' });
  });

  it('reports a state transfer that does not transfer the state', async () => {
    const image = {
      capture: () => ({ head: new Uint8Array(), app: null }),
      piece: () => ({ bytes: new Uint8Array(), next: null }),
      restore: <S>(own: S) => own,
    };
    const forgetful = replicated(lock, { image });
    const rules = new Set<string | undefined>();
    for (let seed = 1; seed <= 10 && !rules.has('StateMachineCorrect'); seed++)
      rules.add((await run(forgetful, seed, ['pause', 'partition'], { retainOpsMax: 1 })).found?.rule);
    expect(rules).toContain('StateMachineCorrect');
  });
});
