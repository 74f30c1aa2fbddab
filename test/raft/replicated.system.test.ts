/** `replicated(system)` on systems other than IronKV, and the invariants that no plant of IronKV trips. */
import { describe, expect, it } from 'vitest';
import { store } from '../../examples/handlers-store.js';
import { type FaultName, faultNames, type RunResult, simulate } from '../../src/checks/index.js';
import { type ActionTypes, everyHost, type SystemTypes, systemOf, type TypedSystem } from '../../src/index.js';
import { Random } from '../../src/platform/random.js';
import { ironkvReplicated } from '../../systems/ironkv-replicated/index.js';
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

  it("can restore the cluster of a run that sets the groups' parameters", async () => {
    const options = { nodes: 2, parameters: { electionTimeoutMs: 60, heartbeatPeriodMs: 25 } };
    const { constants } = (await ironkvReplicated.simulated()).draw(new Random(1), options);
    const { describe: described, restore } = ironkvReplicated.parts.plain;
    expect(restore(described(constants))).toMatchObject({ right: { parameters: options.parameters } });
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

  it.each([
    ['a copy of the state equals its original', 1],
    ['StateMachineCorrect', Infinity],
  ])('reports a state transfer that does not transfer the state: %s', async (rule, verifiedCopiesSince) => {
    const image = {
      capture: () => ({ head: new Uint8Array(), app: null }),
      piece: () => ({ bytes: new Uint8Array(), next: null }),
      restore: <S>(own: S) => own,
    };
    const versions = { current: 1, inGroups: { startVersion: 1, verifiedCopiesSince } };
    const forgetful = replicated(systemOf({ ...lock.parts, versions }), { image });
    const rules = new Set<string | undefined>();
    for (let seed = 1; seed <= 10 && !rules.has(rule); seed++)
      rules.add((await run(forgetful, seed, ['pause', 'partition'], { retainOpsMax: 1 })).found?.rule);
    expect(rules).toContain(rule);
  });

  it('stops a member that differs from the others in their periodic comparison', async () => {
    const group = replicated(lock);
    const host = async () => {
      const hosted = await group.parts.host();
      const groupReplica = (s) => {
        const { position, timeMs, state, peers } = hosted.groupReplica(s);
        return { position, timeMs, peers, state: s.me === s.group.founders[0] ? 'something else' : state };
      };
      return { ...hosted, groupReplica };
    };
    const differing = systemOf({ ...group.parts, host });
    let found: RunResult['found'];
    for (let seed = 1; seed <= 10 && found === undefined; seed++) ({ found } = await run(differing, seed, faultNames));
    expect(found?.evidence.message).toContain('STATE_DIFFERS');
  });
});
