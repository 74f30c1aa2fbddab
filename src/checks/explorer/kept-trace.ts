/** Turns a model's counterexample into a regression test, which fails as long as the model has the bug. */
import { equalValues, fromPlain, toPlain } from '../../refinement/values/index.js';
import type { Violation } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';
import type { FoundViolation } from './exploration.js';
import { Judge } from './judge.js';
import type { ActionValue, StateModel } from './model.js';
import { StateKey } from './state-key.js';
import { initialStatesOf, listedStepsOf } from './steps.js';

/**
 * The state and step properties that are violated along `actions`, from any initial state, as far as the actions are
 * enabled within the bounds. Actions must be in `toPlain` form, which leaves JSON values unchanged. Throws on a
 * malformed action, and throws `ModelFault` on an error in the model.
 */
export const brokenAlong = <S, A extends ActionValue>(
  model: StateModel<S, A>,
  actions: readonly unknown[],
): readonly Violation[] => {
  const [judge, key, stepsFrom] = [new Judge(model), new StateKey(model, false), listedStepsOf(model)];
  const judgedSteps = (state: S) => {
    if (!judge.enter(0, state)) return [];
    const steps = stepsFrom(state);
    if (steps.every(({ next }) => key.isOne(state, next))) judge.end(0, state);
    return steps.map((step) => ({ state, ...step }));
  };
  let possible = initialStatesOf(model).flatMap(judgedSteps);
  for (const [i, wanted] of actions.map(fromPlain).entries()) {
    if (E.isLeft(wanted)) throw new Error(`action ${i + 1} of the trace is ${wanted.left}`);
    const taken = possible.filter(({ action }) => equalValues(action, wanted.right));
    for (const { state, action, next } of taken) judge.step(0, state, action, next);
    possible = taken.flatMap(({ next }) => judgedSteps(next));
  }
  return judge.found.map(({ violation }) => violation);
};

/** How a generated test imports its model: `import { name } from 'from'`. */
export interface ModelImport {
  readonly from: string;
  readonly name: string;
}

/**
 * Generates a Vitest file that fails as long as the trace violates a property. Returns `undefined` if there is no
 * finite trace, as for leads-to violations and unreached goals.
 */
export const traceTest = (
  { rule, trace, loopFrom }: FoundViolation,
  { from, name }: ModelImport,
): string | undefined => {
  if (trace.length === 0 || loopFrom !== undefined) return undefined;
  return [
    'import { brokenAlong } from "ironkeel/checks";',
    'import { expect, test } from "vitest";',
    `import { ${name === 'model' ? name : `${name} as model`} } from ${JSON.stringify(from)};`,
    '',
    `test(${JSON.stringify(rule)}, () => {`,
    '  const broken = brokenAlong(model, [',
    ...trace.slice(1).map(({ taken }) => `    ${JSON.stringify(toPlain(taken))},`),
    '  ]);',
    '  expect(broken).toEqual([]);',
    '});',
    '',
  ].join('\n');
};
