/** The model checker agrees with brute force on generated models, however they are spelled and searched. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { type ActionModel, always, explore } from '../../../src/checks/explorer/index.js';
import { checkSpec, type SpecResult } from '../../../src/tla/model/check.js';
import { sized } from '../../campaign-size.js';
import { directoryWith } from '../specs.js';
import { Choices, firstSeed } from './choices.js';
import { drawModel } from './draw.js';
import { interned, keyOf } from './evaluator.js';
import { filesOf } from './files.js';
import { type Meaning, meaningOf } from './meaning.js';
import type { Model, State } from './model.js';
import { temporalOf } from './tableau.js';

function* generated(count: number): Generator<{ seed: number; random: Choices; model: Model; meaning: Meaning }> {
  for (let seed = firstSeed; seed < firstSeed + count; seed++) {
    const random = new Choices(seed);
    const model = drawModel(random, 'model checker');
    const meaning = meaningOf(model);
    if (meaning !== undefined) yield { seed, random, model, meaning };
  }
}

const searches = {
  plain: (path) => checkSpec(path),
  'past violations': (path) => checkSpec(path, { all: true }),
  'queue on disk': (path) => checkSpec(path, { queuedInHeapMax: 1 }),
  'two threads': (path) => checkSpec(path, { workers: 2 }),
  resumed: async (path) => {
    const checkpoint = `${path}.checkpoint`;
    const start = await checkSpec(path, { checkpoint, statesMax: 5 });
    return start.stopped === 'states' ? checkSpec(path, { resume: checkpoint }) : start;
  },
} satisfies Record<string, (path: string) => Promise<SpecResult>>;

/** How the result differs from the verdict of brute force, if it does. */
const disagreement = (result: SpecResult, { codes, optionalCodes, distinct }: Meaning): string | undefined => {
  const [first] = result.found;
  if (result.fault !== undefined) return result.fault;
  if (first !== undefined)
    return [...codes, ...optionalCodes].includes(first.code) ? undefined : `false alarm: ${first.code} ${first.rule}`;
  if (codes.length > 0) return `false pass: expected ${codes.join(' or ')}`;
  // The search also ends if the constraints cut off every initial state or fair behavior, but it is then inconclusive.
  const hasEnded = result.complete || (result.stopped === undefined && (result.cutOff !== undefined || distinct === 0));
  return hasEnded && result.distinct === distinct ? undefined : `${result.distinct} states instead of ${distinct}`;
};

it('gives generated TLA+ modules the verdicts and counts of brute force', async () => {
  const outcomes = new Set<string>();
  for (const { seed, random, model, meaning } of generated(sized(120, 1_000))) {
    const files = filesOf(model, random, 'model checker');
    const mode =
      seed % 100 === 0 ? 'two threads' : random.oneOf('plain', 'past violations', 'queue on disk', 'resumed');
    const problem = await searches[mode](join(directoryWith(files), 'Top.tla')).then(
      (result) => disagreement(result, meaning),
      String,
    );
    const shown = [`seed ${seed}, ${mode}: ${problem}`, files['Core.tla'], files['Top.tla'], files['Top.cfg']];
    expect.soft(problem, shown.join('\n')).toBeUndefined();
    outcomes.add(`${model.claim} ${meaning.codes.length === 0}`);
  }
  expect(outcomes.size, 'each of the four kinds of claim both holds and fails').toBe(8);
});

const typeScriptModelOf = ({ claim, property, hasView }: Model, meaning: Meaning): ActionModel<State, number> => {
  const { evaluator, allInitial, isWithin, conditions } = meaning;
  return {
    name: 'generated',
    init: () => allInitial,
    actions: (state) => evaluator.successors(state).keys(),
    next: (state, i) => evaluator.successors(state)[i],
    within: isWithin,
    checksBeyondBounds: true,
    canonical: (state) => interned({ ...state, a: Math.min(state.a, state.b), b: Math.max(state.a, state.b) }),
    ...(hasView && { key: (state: State) => keyOf({ ...state, g: 0 }) }),
    ...(hasView && claim === 'invariant' && { keyBeyondBounds: keyOf }),
    properties: claim === 'invariant' ? [always('Goal', (state) => evaluator.holds(property, state))] : [],
    temporal: {
      fairness: conditions.map(({ isStrong, enabled, taken }) => ({
        isStrong,
        enabled: { kind: 'state', holds: enabled },
        taken: { kind: 'step', holds: taken },
      })),
      assumptions: [],
      properties: claim === 'liveness' ? [{ name: 'Goal', formula: temporalOf(property, evaluator) }] : [],
    },
  };
};

it('gives the same models in TypeScript the verdicts and counts of brute force', async () => {
  for (const { seed, random, model, meaning } of generated(sized(200, 1_000))) {
    if (model.actionConstraint !== undefined || !['invariant', 'liveness'].includes(model.claim)) continue;
    const options = { all: true, symmetry: model.hasSymmetry, ...(random.chance(0.5) && { queuedInHeapMax: 2 }) };
    expect(await explore(typeScriptModelOf(model, meaning), options), `seed ${seed}`).toMatchObject({
      distinct: meaning.distinct,
      stopped: undefined,
      found: meaning.propertyHolds ? [] : [{ rule: 'Goal' }],
    });
  }
});
