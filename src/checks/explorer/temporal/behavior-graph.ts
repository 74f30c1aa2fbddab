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

/** The characters of a letter. */
const zero = 0x30;
const one = 0x31;

/** A state's first edge is its stuttering step. An edge's label is the index of its letter. */
export interface BehaviorGraph<S> extends Graph {
  /** The position of each atom in a letter. */
  readonly positions: ReadonlyMap<Atom<S>, number>;
  /** A letter has a "1" for each atom that is true of the step or of its first state, and a "0" for the others. */
  readonly letters: readonly string[];
  /** For each letter, 1 if the atom is true in it. */
  readonly truthOf: (atom: Atom<S>) => Uint8Array;
  /** The letter of a step from `state`, which is numbered `id`. Throws an `AtomFault`. */
  readonly letterOf: (id: number, state: S, next: S) => string;
}

/** For each letter, 1 if it satisfies `formula`, which has no temporal operator. Do not change the result. */
export const truthByLetter = <S>(graph: BehaviorGraph<S>, formula: Formula<S>): Uint8Array => {
  if ('holds' in formula) return graph.truthOf(formula);
  if ('operand' in formula) return truthByLetter(graph, formula.operand).map((truth) => truth ^ 1);
  const neutral = formula.kind === 'and' ? 1 : 0;
  const whole = new Uint8Array(graph.letters.length).fill(neutral);
  for (const operand of formula.operands) {
    const truth = truthByLetter(graph, operand);
    for (let i = 0; i < whole.length; i++) if (truth[i] !== neutral) whole[i] = neutral ^ 1;
  }
  return whole;
};

/** Reads each atom's truth out of the letters once, because every search asks for the fairness conditions again. */
const truthsIn = <S>(
  letters: readonly string[],
  positions: ReadonlyMap<Atom<S>, number>,
): ((atom: Atom<S>) => Uint8Array) => {
  const truths = new Map<Atom<S>, Uint8Array>();
  return (atom) => {
    const known = truths.get(atom);
    if (known !== undefined) return known;
    const position = positions.get(atom) as number;
    const truth = new Uint8Array(letters.length);
    for (let i = 0; i < truth.length; i++) truth[i] = (letters[i] as string)[position] === '1' ? 1 : 0;
    truths.set(atom, truth);
    return truth;
  };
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
  const digits = Buffer.alloc(atoms.length);

  const lettersOf = (id: number, state: S, successors: readonly S[]): string[] => {
    try {
      for (let i = 0; i < stateAtoms.length; i++) digits[i] = stateAtoms[i]?.holds(state) ? one : zero;
      return successors.map((next) => {
        for (let i = 0; i < stepAtoms.length; i++) {
          const position = required[i] as number;
          const mayHold = position < 0 || digits[position] === one;
          digits[stateAtoms.length + i] = mayHold && stepAtoms[i]?.holds(state, next) ? one : zero;
        }
        return digits.toString('latin1');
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
    truthOf: truthsIn([...letters.keys()], positions),
    letterOf: (id, state, next) => lettersOf(id, state, [next])[0] as string,
  };
}
