/**
 * A generalized Büchi automaton for a formula, built on demand (after Gastin and Oddoux, Fast LTL to Büchi Automata
 * Translation, 2001). A state is the set of subformulas that the rest of the behavior must satisfy. A run is accepted
 * if it postpones no `eventually` forever. Sets of subformulas are bit masks.
 */
import type { Atom, Formula } from './formula.js';

/** A formula in which only atoms are negated. */
type Node =
  | { readonly kind: 'literal'; readonly position: number; readonly truth: '0' | '1' }
  | { readonly kind: 'and' | 'or'; readonly operands: readonly Node[] }
  | { readonly kind: 'always' | 'eventually'; readonly operand: Node; readonly bit: bigint };

/**
 * One way to satisfy a formula, given the current step. `pending` has the subformulas that must hold from the next step
 * on, and `postponed` has the `eventually` subformulas that this step leaves unfulfilled.
 */
interface Option {
  readonly pending: bigint;
  readonly postponed: bigint;
}

export interface Move {
  readonly target: number;
  readonly postponed: bigint;
}

/**
 * A letter is the truth values of all atoms on one step. Moves are cached by the whole letter (`byLetter`), and by the
 * values of only those atoms that the formula uses (`byAtoms`).
 */
interface AutomatonState {
  readonly node: Node;
  readonly byLetter: (readonly Move[] | undefined)[];
  readonly byAtoms: Map<string, readonly Move[]>;
}

const satisfied: readonly Option[] = [{ pending: 0n, postponed: 0n }];

const isWeaker = (a: Option, b: Option): boolean =>
  (a.pending & ~b.pending) === 0n && (a.postponed & ~b.postponed) === 0n;

/** Removes each option whose obligations include all those of another option. */
const minimal = (options: readonly Option[]): Option[] =>
  options.reduce<Option[]>(
    (kept, option) =>
      kept.some((other) => isWeaker(other, option))
        ? kept
        : [...kept.filter((other) => !isWeaker(option, other)), option],
    [],
  );

const combined = (left: readonly Option[], right: readonly Option[]): Option[] =>
  minimal(
    left.flatMap((a) => right.map((b) => ({ pending: a.pending | b.pending, postponed: a.postponed | b.postponed }))),
  );

const optionsOf = (node: Node, letter: string): readonly Option[] => {
  switch (node.kind) {
    case 'literal':
      return letter[node.position] === node.truth ? satisfied : [];
    case 'and':
      return node.operands.reduce((options, operand) => combined(options, optionsOf(operand, letter)), satisfied);
    case 'or':
      return minimal(node.operands.flatMap((operand) => optionsOf(operand, letter)));
    case 'always':
      return combined(optionsOf(node.operand, letter), [{ pending: node.bit, postponed: 0n }]);
    case 'eventually':
      return minimal([...optionsOf(node.operand, letter), { pending: node.bit, postponed: node.bit }]);
  }
};

/** State 0 is the initial one. */
export class Automaton<S> {
  /** The bit of each `eventually`. */
  readonly eventualities: bigint[] = [];
  readonly #temporal: (Node & { readonly bit: bigint })[] = [];
  readonly #used: number[] = [];
  readonly #letters: readonly string[];
  readonly #states: AutomatonState[] = [];
  readonly #ids = new Map<bigint, number>();

  constructor(formula: Formula<S>, positions: ReadonlyMap<Atom<S>, number>, letters: readonly string[]) {
    this.#letters = letters;
    this.#addState(this.#normalized(formula, false, positions));
  }

  /** The transitions from `state` on the letter `label`. */
  moves(state: number, label: number): readonly Move[] {
    const { node, byLetter, byAtoms } = this.#states[state] as AutomatonState;
    const known = byLetter[label];
    if (known !== undefined) return known;
    const letter = this.#letters[label] as string;
    const atoms = this.#used.map((position) => letter[position]).join('');
    const moves =
      byAtoms.get(atoms) ??
      optionsOf(node, letter).map(({ pending, postponed }) => ({ target: this.#stateOf(pending), postponed }));
    byAtoms.set(atoms, moves);
    byLetter[label] = moves;
    return moves;
  }

  #addState(node: Node): number {
    return (
      this.#states.push({ node, byLetter: new Array(this.#letters.length).fill(undefined), byAtoms: new Map() }) - 1
    );
  }

  #stateOf(pending: bigint): number {
    // `always F` demands F again in the next step, so F need not be listed beside it.
    let needed = pending;
    for (const node of this.#temporal)
      if (node.kind === 'always' && (pending & node.bit) !== 0n && 'bit' in node.operand) needed &= ~node.operand.bit;
    const id =
      this.#ids.get(needed) ??
      this.#addState({ kind: 'and', operands: this.#temporal.filter(({ bit }) => (needed & bit) !== 0n) });
    this.#ids.set(needed, id);
    return id;
  }

  #normalized(formula: Formula<S>, isNegated: boolean, positions: ReadonlyMap<Atom<S>, number>): Node {
    if (formula.kind === 'state' || formula.kind === 'step') {
      const position = positions.get(formula) as number;
      this.#used.push(position);
      return { kind: 'literal', position, truth: isNegated ? '0' : '1' };
    }
    if ('operands' in formula) {
      const operands = formula.operands.map((operand) => this.#normalized(operand, isNegated, positions));
      return { kind: (formula.kind === 'and') === isNegated ? 'or' : 'and', operands };
    }
    if (formula.kind === 'not') return this.#normalized(formula.operand, !isNegated, positions);
    const operand = this.#normalized(formula.operand, isNegated, positions);
    const kind = (formula.kind === 'always') === isNegated ? 'eventually' : 'always';
    const node = { kind, operand, bit: 1n << BigInt(this.#temporal.length) } as const;
    this.#temporal.push(node);
    if (kind === 'eventually') this.eventualities.push(node.bit);
    return node;
  }
}
