/** The graph of all states within the bounds, with the truth of every atom on every step. */
import type { Graph } from '../components.js';
import { elsewhere, errorWords, ModelFault } from '../fault.js';
import { IntList } from '../int-list.js';
import type { ActionValue, StateModel } from '../model.js';
import { StateKey } from '../state-key.js';
import type { StateTable } from '../state-table.js';
import type { Emission } from '../steps.js';
import { walking } from '../walk.js';
import { type Atom, atomsOf, type Formula, type TemporalSpec } from './formula.js';

/** A state's first edge is its stuttering step. An edge's label is the index of its letter. */
export interface BehaviorGraph<S> extends Graph {
  /** The position of each atom in a letter. */
  readonly positions: ReadonlyMap<Atom<S>, number>;
  /** A letter has a "1" for each atom that is true of the step or of its first state, and a "0" for the others. */
  readonly letters: readonly string[];
  /** The letter of a step from `state`, which is numbered `id`. Throws an `AtomFault`. */
  readonly letterOf: (id: number, state: S, next: S) => string;
}

/** For each letter, 1 if it satisfies `formula`, which has no temporal operator. */
export const truthByLetter = <S>({ letters, positions }: BehaviorGraph<S>, formula: Formula<S>): Uint8Array => {
  const holds = (part: Formula<S>, letter: string): boolean => {
    if ('holds' in part) return letter[positions.get(part) as number] === '1';
    if ('operand' in part) return !holds(part.operand, letter);
    return part.operands[part.kind === 'and' ? 'every' : 'some']((operand) => holds(operand, letter));
  };
  return Uint8Array.from(letters, (letter) => (holds(formula, letter) ? 1 : 0));
};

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

  const lettersOf = (id: number, state: S, successors: readonly S[]): string[] => {
    try {
      const ofState = stateAtoms.map(({ holds }) => (holds(state) ? '1' : '0')).join('');
      return successors.map((next) => {
        let letter = ofState;
        for (const [i, { holds }] of stepAtoms.entries())
          letter += ofState[required[i] as number] !== '0' && holds(state, next) ? '1' : '0';
        return letter;
      });
    } catch (error) {
      throw new AtomFault(id, error);
    }
  };

  let filled = 0;
  const visit = (id: number, state: S, emissions: readonly Emission<S, A>[]): void => {
    while (filled <= id) starts[filled++] = targets.length;
    const [ids, successors] = [[id], [state]];
    for (const { next } of emissions) {
      if (next === state) continue;
      key.of(next);
      const target = table.find(key.hi, key.lo);
      if (target < 0) throw new ModelFault('not-deterministic', elsewhere);
      if (table.isCut(target)) continue;
      ids.push(target);
      successors.push(next);
    }
    // Successors with one key can differ in what the key ignores. If only one step to them were kept, a fair action
    // could seem never to be taken, and the cycles through it would be dismissed as unfair.
    const edges = new Set<number>();
    for (const [i, letter] of lettersOf(id, state, successors).entries()) {
      if (!letters.has(letter)) letters.set(letter, letters.size);
      const [target, label] = [ids[i] as number, letters.get(letter) as number];
      const edge = label * table.size + target;
      if (edges.has(edge)) continue;
      edges.add(edge);
      targets.push(target);
      labels.push(label);
    }
  };
  yield* walking(model, table, false, { visit });
  while (filled <= table.size) starts[filled++] = targets.length;
  return {
    starts,
    targets: targets.view(),
    labels: labels.view(),
    positions,
    letters: [...letters.keys()],
    letterOf: (id, state, next) => lettersOf(id, state, [next])[0] as string,
  };
}
