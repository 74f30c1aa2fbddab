/** The graph of all states within the bounds, with the truth of every atom on every step. */
import type { Graph } from '../components.js';
import { errorWords, ModelFault } from '../fault.js';
import { IntList } from '../int-list.js';
import type { ActionValue, StateModel } from '../model.js';
import { StateKey } from '../state-key.js';
import type { StateTable } from '../state-table.js';
import type { Emission } from '../steps.js';
import { elsewhere, walking } from '../walk.js';
import { type Atom, atomsOf, type TemporalSpec } from './formula.js';

/** A state's first edge is its stuttering step. An edge's label is the index of its letter. */
export interface BehaviorGraph<S> extends Graph {
  /** The position of each atom in a letter. */
  readonly positions: ReadonlyMap<Atom<S>, number>;
  /** A letter has a "1" for each atom that is true of the step or of its first state, and a "0" for the others. */
  readonly letters: readonly string[];
}

/** An atom threw in the state `id`, or in a step from it. */
export class AtomFault extends ModelFault {
  readonly id: number;

  constructor(id: number, error: unknown) {
    super('threw', `a temporal formula threw ${errorWords(error)}`);
    this.id = id;
  }
}

/** Explores all states once more. It yields after each state. */
export function* behaviorGraph<S, A extends ActionValue>(
  model: StateModel<S, A>,
  { fairness, assumptions, properties }: TemporalSpec<S>,
  table: StateTable,
): Generator<void, BehaviorGraph<S>> {
  const formulas = [
    ...fairness.flatMap(({ enabled, taken }) => [enabled, taken]),
    ...assumptions,
    ...properties.map(({ formula }) => formula),
  ];
  const atoms = [...new Set(formulas.flatMap(atomsOf))];
  const stateAtoms = atoms.filter((atom) => atom.kind === 'state');
  const stepAtoms = atoms.filter((atom) => atom.kind === 'step');
  const positions = new Map([...stateAtoms, ...stepAtoms].map((atom, i) => [atom, i]));
  const required = stepAtoms.map(({ requires }) => (requires === undefined ? -1 : (positions.get(requires) as number)));
  const starts = new Int32Array(table.size + 1);
  const [targets, labels] = [new IntList(), new IntList()];
  const letters = new Map<string, number>();
  const key = new StateKey(model, false);

  const addEdges = (id: number, state: S, steps: ReadonlyMap<number, S>): void => {
    const ofState = stateAtoms.map(({ holds }) => (holds(state) ? '1' : '0')).join('');
    for (const [target, next] of [[id, state] as const, ...steps]) {
      let letter = ofState;
      for (const [i, { holds }] of stepAtoms.entries())
        letter += ofState[required[i] as number] !== '0' && holds(state, next) ? '1' : '0';
      if (!letters.has(letter)) letters.set(letter, letters.size);
      targets.push(target);
      labels.push(letters.get(letter) as number);
    }
  };

  let filled = 0;
  const visit = (id: number, state: S, emissions: readonly Emission<S, A>[]): void => {
    while (filled <= id) starts[filled++] = targets.length;
    const steps = new Map<number, S>();
    for (const { next } of emissions) {
      key.of(next);
      const target = table.find(key.hi, key.lo);
      if (target < 0) throw new ModelFault('not-deterministic', elsewhere);
      if (!table.isCut(target)) steps.set(target, next);
    }
    try {
      addEdges(id, state, steps);
    } catch (error) {
      throw new AtomFault(id, error);
    }
  };
  yield* walking(model, table, false, { visit });
  while (filled <= table.size) starts[filled++] = targets.length;
  return { starts, targets: targets.view(), labels: labels.view(), positions, letters: [...letters.keys()] };
}
