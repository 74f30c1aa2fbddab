/**
 * Resumes from a checkpoint. The file holds no verdicts, because a property may have changed without changing its name,
 * so all saved states are checked again.
 */
import { ExploreRefusal } from './exploration.js';
import { elsewhere, ModelFault } from './fault.js';
import type { Judge } from './judge.js';
import type { ActionValue, StateModel } from './model.js';
import { hasNumericStates } from './numeric-states.js';
import type { StateKey } from './state-key.js';
import { hole, noParent, type StateTable } from './state-table.js';
import { type Emission, initialStatesOf, listedStepsOf } from './steps.js';
import { type Visitor, walking } from './walk.js';

/**
 * Numeric states can be read from the table without taking steps. To detect a changed model, the steps of the first
 * `comparedFirst` states, and of a sample of the rest, are still compared with the table.
 */
const comparedFirst = 2 ** 20;
const comparedMask = 127;

/** A loaded checkpoint, and the judge that rechecks it. */
export interface Resumed<S, A extends ActionValue> {
  readonly model: StateModel<S, A>;
  readonly table: StateTable;
  readonly symmetry: boolean;
  readonly key: StateKey<S, A>;
  /** States with lower IDs were expanded before the checkpoint was saved. */
  readonly head: number;
  readonly judge: Judge<S, A>;
  /** Whether to go on after a violation. */
  readonly all: boolean;
}

/**
 * Whether `ids` are exactly the table's initial states. Finding them in the table is not enough: the temporal check
 * starts behaviors only from states that are stored without a parent.
 */
const areInitial = (table: StateTable, ids: ReadonlySet<number>): boolean => {
  let count = 0;
  while (count < table.size && table.parentOf(count) === noParent) count++;
  return ids.size === count && [...ids].every((id) => id < count);
};

/**
 * Rechecks the saved states in their original order, yielding often. Stops at the first violation unless `all` is set.
 * Throws `ExploreRefusal` if the bounds or initial states have changed, and `ModelFault` if a step leads elsewhere.
 */
export function* judgeAgain<S, A extends ActionValue>(resumed: Resumed<S, A>): Generator<void, void> {
  const { model, table, symmetry, key, head, judge, all } = resumed;

  const compare = (state: S): number => {
    key.of(state);
    const id = table.find(key.hi, key.lo);
    if (id < 0) throw new ModelFault('not-deterministic', elsewhere);
    return id;
  };

  const found = (id: number, state: S): void => {
    const isWithin = judge.enter(id, state);
    if (isWithin === table.isCut(id))
      throw new ExploreRefusal(
        `The checkpoint was made with different bounds than ${model.name} has now: start a new search.`,
      );
  };

  const visit = (id: number, state: S, emissions: readonly Emission<S, A>[]): void => {
    let isEnd = true;
    for (const { action, next } of emissions) {
      if (next !== state) {
        compare(next);
        if (judge.looksAtMerged) judge.merged(id, next);
        isEnd &&= key.isOne(state, next);
      }
      if (judge.looksAtSteps) judge.step(id, state, action, next);
    }
    if (isEnd) judge.end(id, state);
  };

  const visitor = { found, visit };
  const again = hasNumericStates(model) ? numbers(resumed, visitor) : walking(model, table, symmetry, visitor, head);
  try {
    if (!areInitial(table, new Set(initialStatesOf(model).map(compare))))
      throw new ExploreRefusal(
        `The checkpoint was made with different initial states than ${model.name} has now: start a new search.`,
      );
    if (judge.looksAtMerged) for (const state of initialStatesOf(model)) judge.merged(noParent, state);
    for (const _ of again) {
      if (!all && judge.found.length > 0) return;
      yield;
    }
  } catch (error) {
    if (!(error instanceof ModelFault) || error.kind !== 'not-deterministic') throw error;
    const advice =
      'if the model has changed since the checkpoint, `ironkeel inspect` can still list and export the file, but the search must start again';
    throw new ModelFault(error.kind, `${error.message}: ${advice}`);
  }
}

/** As `walking`, for states that are numbers: the table holds them. */
function* numbers<S, A extends ActionValue>(
  { model, table, head, judge }: Resumed<S, A>,
  { found, visit }: Required<Visitor<S, A>>,
): Generator<void, void> {
  const stepsFrom = listedStepsOf(model);
  let entered = 0;
  const enterThose = (foundBy: number): void => {
    for (; entered < table.size && table.parentOf(entered) <= foundBy; entered++)
      if (table.parentOf(entered) !== hole) found(entered, table.numberOf(entered) as S);
  };
  for (let id = 0; id < head; id++) {
    enterThose(id);
    const isLookedAt =
      judge.looksAtSteps || judge.looksAtMerged || table.isEnd(id) || id < comparedFirst || (id & comparedMask) === 0;
    if (isLookedAt && table.isInner(id)) {
      const state = table.numberOf(id) as S;
      visit(id, state, stepsFrom(state));
    }
    yield;
  }
  enterThose(table.size);
}
