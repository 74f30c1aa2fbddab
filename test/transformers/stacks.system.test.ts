/** Any stack of transformers keeps the invariants of the innermost system, under all faults that the stack claims. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { store } from '../../examples/handlers-store.js';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { safeFaults } from '../../src/checks/simulator/faults/faults-of-network.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { systemOf, type TypedSystem } from '../../src/define/define-system.js';
import { ghost, primaryBackup, reliable, seqNum } from '../../src/define/transformers/index.js';
import { everyHost } from '../../src/refinement/cluster/cluster.js';
import type { ActionTypes } from '../../src/refinement/definition.js';
import type { SystemTypes } from '../../src/refinement/system-types.js';
import { equalValues } from '../../src/refinement/values/index.js';
import { counter } from '../../src/replication/shared/applications/counter.js';
import { lock } from '../../systems/lock/system.js';
import { lockServ } from '../../systems/lockserv/system.js';
import { primaryBackup as pair } from '../../systems/primary-backup/system.js';
import { sized } from '../campaign-size.js';
import { firstFound, runOf } from './runs.js';

type AnySystem = TypedSystem<ActionTypes & SystemTypes>;

const bases = { lockServ, lock, pair, store, counter: primaryBackup(counter) } as unknown as Record<string, AnySystem>;

const transformers = {
  seqNum: (system: AnySystem) => seqNum(system),
  reliable: (system: AnySystem) => reliable(system),
  ghost: (system: AnySystem) =>
    ghost(system, {
      init: (state) => ({ state }),
      step: (_, { after }) => ({ state: after }),
      invariants: ({ ofNode }) => [
        everyHost('a ghost follows its node', 'test', (state, host, cluster) =>
          equalValues({ state }, ofNode(cluster, host)) ? undefined : { host },
        ),
      ],
    }),
};

type Stack = readonly (keyof typeof transformers)[];

const stacked = (base: AnySystem, stack: Stack): AnySystem =>
  stack.reduce((system, name) => transformers[name](system) as unknown as AnySystem, base);

const stacks = fc.array(fc.constantFrom('seqNum', 'reliable', 'ghost'), { minLength: 1, maxLength: 3 });

/** Whether some layer of a node has filled the default window of `reliable`. */
const isFull = (state): boolean =>
  state?.inner !== undefined &&
  ([...(state.streams?.values() ?? [])].some(({ unacknowledged }) => unacknowledged.length >= 128) ||
    isFull(state.inner));

describe('a random stack of transformers', () => {
  it('keeps the inner invariants and spec, and makes the progress that it claims', { timeout: 1_800_000 }, async () => {
    await fc.assert(
      fc.property(fc.constantFrom(...Object.keys(bases)), stacks, fc.nat(1_000_000), async (base, stack, seed) => {
        const system = await stacked(bases[base] as AnySystem, stack).simulated();
        const faults = safeFaults(system.claims, faultNames);
        const full = new Map<unknown, boolean>();
        const reached: typeof system.reached = (transition) => {
          full.set(transition.after.me, isFull(transition.after));
          return system.reached(transition);
        };
        const { found, inconclusive } = await simulate({ ...system, reached }, runOf(seed, faults, { steps: 200 }));
        // The documented limit of `reliable`, around a system that retransmits by itself on both sides of a link.
        const isNested = stack.filter((name) => name === 'reliable').length > 1;
        if (isNested && found?.code === 'NO_PROGRESS' && [...full.values()].filter(Boolean).length > 1) return;
        expect([found, inconclusive]).toEqual([undefined, undefined]);
      }),
      { numRuns: sized(5, 150), endOnFailure: true },
    );
  });

  it('reports a violation of an inner invariant', async () => {
    const { host: _, ...parts } = lockServ.parts;
    const { protocol } = parts;
    const greedy = systemOf({
      ...parts,
      protocol: {
        ...protocol,
        init: (constants, me) => {
          const node = protocol.init(constants, me);
          return node.role.tag === 'serving' ? node : { ...node, role: { tag: 'holding', untilMs: 10 } as const };
        },
      },
    });
    await fc.assert(
      fc.property(stacks, async (stack) => {
        const system = await stacked(greedy as unknown as AnySystem, stack).simulated();
        expect((await firstFound(system, [], { nodes: 3 }))?.rule).toBe('at most one agent holds the lock');
      }),
      { numRuns: 10 },
    );
  });

  it.each([
    ['seqNum', 45, seqNum(reliable(pair))],
    ['seqNum with a window of 8', 1, seqNum(reliable(pair), 8)],
    ['two layers of seqNum', 822_777, seqNum(seqNum(reliable(pair)))],
  ])('lets reliable handle the packets of a step out of order, inside %s', async (_, seed, stack) => {
    const system = await stack.simulated();
    const { found } = await simulate(system, runOf(seed, safeFaults(system.claims, faultNames), { steps: 200 }));
    expect(found).toBeUndefined();
  });

  it('may hold the same transformer twice, with host code', async () => {
    const system = await stacked(bases.lockServ as AnySystem, ['reliable', 'reliable', 'seqNum', 'seqNum']).simulated();
    const { found, reached } = await simulate(system, runOf(1, ['loss', 'duplicate'], { strengths: { duplicate: 1 } }));
    expect(found).toBeUndefined();
    expect(Math.min(reached.acknowledge ?? 0, reached['inner.acknowledge'] ?? 0, reached.repeat ?? 0)).toBeGreaterThan(
      0,
    );
  });
});
