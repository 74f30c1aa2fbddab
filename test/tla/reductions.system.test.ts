/** Every sound combination of VIEW, SYMMETRY, constraints and fairness gives the verdicts of a naive search. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { type ActionModel, always, explore, type Formula } from '../../src/checks/explorer/index.js';
import { Random } from '../../src/checks/simulator/random.js';
import { checkSpec } from '../../src/tla/model/check.js';
import { sized } from '../campaign-size.js';
import {
  initialOf,
  instancesOf,
  isBad,
  isIn,
  moduleBody,
  randomSystem,
  referenceSearch,
  type State,
  type System,
  textOf,
  viewOf,
} from './random-systems.js';
import { directoryWith, moduleText } from './specs.js';

/** Symmetry is unsound with a liveness property, so they exclude each other. */
const modes = {
  symmetry: 'Unfair SYMMETRY Symmetry',
  'no fairness': 'Unfair PROPERTY Live',
  'fairness in the spec': 'Fair PROPERTY Live',
  'fairness in the property': 'Unfair PROPERTY IfFair',
} as const;

const sortedState = (state: State): State => ({ ...state, pc: state.pc.toSorted() });

const modelOf = (system: System, hasView: boolean, isFair: boolean, symmetry: boolean): ActionModel<State, number> => {
  const instances = instancesOf(system);
  const operands: Formula<State>[] = [
    { kind: 'state', holds: (state) => !isIn(state, system.premise) },
    { kind: 'eventually', operand: { kind: 'state', holds: ({ pc }) => pc.includes(system.goal) } },
  ];
  return {
    name: 'random',
    init: () => [initialOf(system)],
    actions: () => instances.keys(),
    next: (state, i) => instances[i]?.next(state),
    within: ({ faults }) => faults === 0,
    checksBeyondBounds: true,
    canonical: sortedState,
    ...(hasView && { key: viewOf }),
    ...(hasView && system.bad.faults > 0 && { keyBeyondBounds: textOf }),
    properties: [always('Inv', (state) => !isBad(system, state))],
    temporal: {
      fairness: instances
        .filter(({ fairness }) => isFair && fairness !== undefined)
        .map(({ fairness, enabled, taken }) => ({
          isStrong: fairness === 'SF',
          enabled: { kind: 'state', holds: enabled },
          taken: { kind: 'step', holds: taken },
        })),
      assumptions: [],
      properties: symmetry ? [] : [{ name: 'Live', formula: { kind: 'always', operand: { kind: 'or', operands } } }],
    },
  };
};

it.each(Object.entries(modes))('agrees with a naive search, with %s', { timeout: 300_000 }, async (mode, sections) => {
  const [symmetry, isFair] = [mode === 'symmetry', mode.startsWith('fairness')];
  const outcomes = new Set<string>();
  for (let seed = 0; seed < sized(32, 256); seed++) {
    const [hasView = false, hasBound = false, excludes = false, spills] = [1, 2, 4, 8].map((bit) => (seed & bit) !== 0);
    const system = randomSystem(new Random(seed + 1_000 * mode.length), hasBound, excludes);
    const { states, isSafe, isLive } = referenceSearch(system, isFair);
    const codes = [...(isSafe ? [] : ['INVARIANT']), ...(isLive || symmetry ? [] : ['TEMPORAL_PROPERTY'])];
    const distinct = new Set((symmetry ? states.map(sortedState) : states).map(hasView ? viewOf : textOf)).size;
    const expected = { distinct, complete: true, found: codes.map((code) => ({ code })) };
    outcomes.add(codes.join());
    const configText = [
      `CONSTANT P = {${system.processes.map((p) => `p${p}`).join()}} INVARIANT Inv SPECIFICATION ${sections}`,
      hasView ? 'VIEW View' : '',
      hasBound ? 'CONSTRAINT Bound' : '',
      excludes ? 'ACTION_CONSTRAINT Allowed' : '',
    ].join(' ');
    const options = { all: true, ...(spills && { queuedInHeapMax: 2 }) };
    const path = join(directoryWith({ 'M.tla': moduleText('M', moduleBody(system)) }), 'M.tla');
    expect(await checkSpec(path, { ...options, configText, deadlock: false }), `seed ${seed}`).toMatchObject(expected);
    // TypeScript models have no action constraints.
    if (excludes) continue;
    const model = modelOf(system, hasView, isFair, symmetry);
    expect(await explore(model, { ...options, symmetry }), `TypeScript, seed ${seed}`).toMatchObject(expected);
  }
  expect(outcomes.size).toBe(symmetry ? 2 : 4);
});
