/** How a link drives a module, and how the simulator uses it. */
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { campaign, simulationOf } from '../../src/checks/simulator/campaign/campaign.js';
import { runAt } from '../../src/checks/simulator/campaign/mix.js';
import { drawPeriod } from '../../src/checks/simulator/drawn-checks.js';
import { allFaultNames, selectFaults } from '../../src/checks/simulator/faults/faults.js';
import { safeFaults } from '../../src/checks/simulator/faults/faults-of-network.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { checksLine } from '../../src/cli/commands/simulate/coverage-lines.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { systemOf, type TypesOf } from '../../src/define/define-system.js';
import { seqNum } from '../../src/define/transformers/index.js';
import type { ProtocolRun } from '../../src/refinement/cluster/proved-module.js';
import type { HostTypes } from '../../src/refinement/system-types.js';
import { E, O } from '../../src/spec/prelude.js';
import { type ModuleRun, majoritiesOf, provedModule, tlaService } from '../../src/tla/index.js';
import { lock } from '../../systems/lock/system.js';
import { lockServ } from '../../systems/lockserv/system.js';
import { sized } from '../campaign-size.js';

const counter = new URL('Counter.tla', import.meta.url);

describe('a link', () => {
  const oneStep = { transitions: [{ step: { tag: 'step' } }] } as unknown as ProtocolRun<HostTypes>;
  const evidenceOf = (starts: readonly number[], drive: (module: ModuleRun) => void, init?: object) =>
    provedModule(counter, {
      invariant: 'TRUE',
      link:
        ({ start }) =>
        () =>
          drive(start({ Starts: new Set(starts) }, init)),
    }).checkRun?.(oneStep)?.violation.evidence;

  it.each([
    ['Add', [1000], 1007],
    ['Move', [7, 3], 3],
    ['Scale', [4], 28],
    ['Reset', [], 0],
  ])('takes %s with its arguments as witnesses', (action, args, x) => {
    const drive = (module: ModuleRun): void => {
      module.take(action, ...args);
      module.expect('x', [], x);
    };
    expect(evidenceOf([0, 7], drive, { x: 7 })).toBeUndefined();
  });

  it.each([
    ['a witness outside its set', 0, 'Add', [-1]],
    ['a tuple outside its set', 0, 'Move', [0, 4]],
    ['an argument that Next never passes', 1, 'Scale', [3]],
    ['an action in the other arm of IF', 1, 'Reset', []],
  ])('refuses %s, although the action alone allows it', (_, x, action, args) => {
    expect(evidenceOf([x], (module) => module.take(action, ...args))?.reason).toContain('is not enabled');
  });

  it('names the guard that is false', () => {
    expect(evidenceOf([10], (module) => module.take('Add', 1))).toMatchObject({
      reason: 'Add(1) is not enabled',
      conjunctAt: expect.stringMatching(/Counter.tla:13:/),
    });
  });

  it('reports both sides of a difference', () => {
    expect(evidenceOf([2], (module) => module.expect('x', [], 3))).toMatchObject({ module: '2', protocol: '3' });
    expect(evidenceOf([2], (module) => module.expectIn('Below', [], 3))?.reason).toBe('Below lacks an element');
  });

  it.each([
    [[0], 'Unused', 'never takes Unused'],
    [[0], 'Guess', 'several next states'],
    [[0], 'Add', 'Add takes'],
    [[0], 'Missing', 'does not define "Missing"'],
    [[-1], 'Reset', 'assumption is false'],
    [[0, 1], 'Reset', 'several states satisfy'],
  ])('from %j, throws for %s: %s', (starts, action, message) => {
    expect(() => evidenceOf(starts, (module) => module.take(action))).toThrow(message);
  });

  it('gets the smallest majorities', () => {
    expect([...majoritiesOf([1, 2, 3, 4])].map((set) => [...set].join(''))).toEqual(['123', '124', '134', '234']);
  });
});

it("a service takes witnesses from an action's arguments", () => {
  const { next, init } = tlaService(fileURLToPath(counter), { constants: { Starts: new Set([0]) }, init: { x: 0 } });
  const action = { name: 'Add', args: [50] };
  expect([50, 51].map((x) => O.isSome(next(init, { action, next: { x } })))).toEqual([true, false]);
});

describe('the simulator', () => {
  const run = { seed: 4, steps: 150, faults: [] };
  /** The module refuses the third step with this tag. */
  const refusing = (tag: string) => async () => [
    provedModule(counter, {
      invariant: 'TRUE',
      link: ({ start }) => {
        const module = start({ Starts: new Set([8]) });
        return ({ step }) => step.tag === tag && module.take('Add', 1);
      },
    }),
  ];

  it('checks one seed in five, loads the modules only then, and changes no trace', async () => {
    const system = await lock.simulated();
    const [loaded, checked]: number[][] = [[], []];
    for (let seed = 0; seed < drawPeriod; seed++) {
      const proofs = async () => (loaded.push(seed) && (await system.proofs?.())) || [];
      const options = { ...run, seed, drawChecks: true };
      const { traceHash, checks } = await simulate({ ...system, proofs }, options);
      expect(traceHash).toBe((await simulate({ ...system, proofs: undefined }, options)).traceHash);
      if (checks?.provedModules) checked.push(seed);
    }
    expect({ loaded, checked }).toEqual({ loaded: [4], checked: [4] });
  });

  it('reports the steps that a link skips', async () => {
    let [linked, total] = [0, 0];
    const proof = provedModule<TypesOf<typeof lock>>(counter, {
      invariant: 'TRUE',
      link: ({ start }) => {
        // The campaign's self-tests come first, and are not part of its report.
        [linked, total] = [0, 0];
        const module = start({ Starts: new Set([0]) });
        return ({ step }) => {
          total++;
          if (step.tag !== 'grant' && step.tag !== 'accept') return undefined;
          linked++;
          return step.tag === 'grant' ? module.expect('x', [], 0) : 'linked';
        };
      },
    });
    const system = { ...(await lock.simulated()), proofs: async () => [proof] };
    const result = await campaign(simulationOf(system), { ...run, runs: drawPeriod, drawChecks: true });
    expect(linked).toBeGreaterThan(0);
    expect(checksLine(result)).toContain(
      `steps checked against proved modules: Counter ${linked} of ${total} (steps skipped in 1 of 1 runs)`,
    );
  });

  it('shrinks a refused run, and replays it', async () => {
    const counterexamples = await systemOf<TypesOf<typeof lock>>({
      ...lock.parts,
      proofs: refusing('grant'),
    }).counterexamples();
    const made = await counterexamples.make(run, {
      shrink: { stepsMax: 5000, msMax: Infinity, nowMs: () => 0 },
      plant: undefined,
    });
    if (E.isLeft(made)) throw new Error(made.left);
    const { counterexample, kept } = made.right;
    expect(counterexample.violation).toMatchObject({ check: 'REF', code: 'MODULE_STEP_REFUSED' });
    expect(kept.steps).toBeLessThan(10);
    expect(await counterexamples.replay(counterexample)).toMatchObject({ right: { same: true } });
  });

  it('drops the modules from a copy of a system with another protocol', async () => {
    const same = systemOf({ ...lock.parts });
    const other = systemOf({ ...lock.parts, protocol: { ...lock.parts.protocol }, simulation: () => lock.simulated() });
    expect((await same.simulated()).proofs).toBeDefined();
    expect([other.proofs, other.parts.proofs, (await other.simulated()).proofs].filter(Boolean)).toEqual([]);
  });

  it('checks the inner system of a transformer', async () => {
    const system = seqNum(systemOf<TypesOf<typeof lockServ>>({ ...lockServ.parts, proofs: refusing('take') }));
    expect((await simulate(await system.simulated(), run)).found?.code).toBe('MODULE_STEP_REFUSED');
  });

  it('reports a graver violation instead of a refusal, unless a hunt asks for the refusal', async () => {
    const duplicating = { ...run, steps: 600, nodes: 4, faults: ['duplicate'], strengths: { duplicate: 1 } } as const;
    const claimingMore = { ...(await lockServ.simulated()), claims: (await lock.simulated()).claims };
    const hunted = await lockServ.simulation('host', undefined, { provedModules: true });
    expect((await simulate(claimingMore, duplicating)).found?.code).toBe('INVARIANT');
    expect((await hunted.run(duplicating)).found?.code).toBe('MODULE_STEP_REFUSED');
  });

  it('leaves out runs with a fault that the system does not claim to survive', async () => {
    const { found, checks } = await simulate(await lockServ.simulated(), { ...run, nodes: 2, faults: ['duplicate'] });
    expect([found, checks?.provedModules]).toEqual([undefined, false]);
  });

  it.each(['lock', 'lockserv', 'lockserv-reliable', 'ironrsm', 'wormspace'])('refuses no step of %s', async (name) => {
    const simulation = await (await systemNamed(name)).simulation('host', undefined, { provedModules: true });
    const first = {
      seed: 1,
      steps: 1000,
      drawChecks: true,
      ...selectFaults(safeFaults(simulation.claims, allFaultNames)),
    };
    for (let index = 0; index < sized(1, 100); index++) {
      const { found, checks } = await simulation.run(
        runAt(first, index, { runs: 240, mixed: true, drawLightSteps: true }),
      );
      expect(found).toBeUndefined();
      expect(checks?.provedModules).toBe(true);
    }
  });
});
