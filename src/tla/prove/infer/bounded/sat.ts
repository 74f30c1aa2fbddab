/**
 * Finds inputs that turn on given wires of a circuit, by clause learning as in Eén and Sörensson, An Extensible
 * SAT-solver. Inference asks thousands of small questions, and a round trip to Z3 would cost more than most answers.
 */
import { type Circuit, not, ON, type Wire } from './circuit.js';

/** Twice the number of one of the solver's variables, plus one if it is negated. */
type Literal = number;

/** Its first two literals are watched. If it is the reason for a literal, that literal is first. */
type Clause = Literal[];

export type Answer =
  | { readonly result: 'sat'; readonly inputs: Set<Wire> }
  /** The wires in `core` cannot all be on. */
  | { readonly result: 'unsat'; readonly core: readonly Wire[] }
  | { readonly result: 'unknown' };

/** The variables, with the most active first. */
class Agenda {
  readonly #activity: number[] = [];
  readonly #heap: number[] = [];
  readonly #places: number[] = [];
  #increment = 1;

  add(variable: number, activity: number): void {
    this.#activity[variable] = activity;
    this.#places[variable] = -1;
    this.restore(variable);
  }

  restore(variable: number): void {
    if ((this.#places[variable] as number) < 0) this.#raise(variable, this.#heap.push(variable) - 1);
  }

  bump(variable: number): void {
    (this.#activity[variable] as number) += this.#increment;
    const place = this.#places[variable] as number;
    if (place >= 0) this.#raise(variable, place);
  }

  decay(): void {
    this.#increment /= 0.93;
    if (this.#increment < 1e100) return;
    for (const variable of this.#activity.keys()) (this.#activity[variable] as number) /= this.#increment;
    this.#increment = 1;
  }

  take(): number | undefined {
    const heap = this.#heap;
    const first = heap[0];
    const last = heap.pop();
    if (first === undefined || last === undefined) return undefined;
    this.#places[first] = -1;
    if (first === last) return first;
    let place = 0;
    for (let child = 1; child < heap.length; child = 2 * place + 1) {
      if (child + 1 < heap.length && this.#precedes(heap[child + 1] as number, heap[child] as number)) child++;
      if (!this.#precedes(heap[child] as number, last)) break;
      this.#put(heap[child] as number, place);
      place = child;
    }
    this.#put(last, place);
    return first;
  }

  #precedes(a: number, b: number): boolean {
    return (this.#activity[a] as number) > (this.#activity[b] as number);
  }

  #put(variable: number, place: number): void {
    this.#heap[place] = variable;
    this.#places[variable] = place;
  }

  #raise(variable: number, from: number): void {
    let place = from;
    for (; place > 0 && this.#precedes(variable, this.#heap[(place - 1) >> 1] as number); place = (place - 1) >> 1)
      this.#put(this.#heap[(place - 1) >> 1] as number, place);
    this.#put(variable, place);
  }
}

const conflictsPerRestart = 100;

/** It keeps what it learns for later questions about the same circuit. */
export class SatSolver {
  /** The literals that it has propagated, which measures its work. */
  work = 0;
  readonly #circuit: Circuit;
  readonly #tick: () => void;
  readonly #variables = new Map<number, number>();
  readonly #inputs: (readonly [Wire, Literal])[] = [];
  /** By literal: 1 if it is true, -1 if it is false, and otherwise 0. */
  readonly #values: number[] = [];
  readonly #watches: Clause[][] = [];
  readonly #levels: number[] = [];
  readonly #reasons: (Clause | undefined)[] = [];
  readonly #phases: Literal[] = [];
  readonly #trail: Literal[] = [];
  /** For each decision, its place in the trail. */
  readonly #decisions: number[] = [];
  readonly #agenda = new Agenda();
  #propagated = 0;
  /** The learned clauses that it may forget, with the number of decision levels in each. */
  #learned: (readonly [Clause, number])[] = [];
  #learnedMax = 2_000;

  constructor(circuit: Circuit, tick: () => void) {
    this.#circuit = circuit;
    this.#tick = tick;
    this.#add([this.#literalOf(ON)]);
  }

  /** It gives up after `workMax` more units of work. */
  solve(wires: readonly Wire[], workMax: number): Answer {
    const assumptions = wires.map((wire) => this.#literalOf(wire));
    for (const [, literal] of this.#inputs) this.#phases[literal >> 1] = not(literal);
    const answer = this.#search(wires, assumptions, this.work + workMax);
    this.#undo(0);
    return answer;
  }

  #search(wires: readonly Wire[], assumptions: readonly Literal[], workEnd: number): Answer {
    for (let conflicts = 0; this.work < workEnd;) {
      const conflict = this.#propagate();
      if (conflict !== undefined) {
        this.#learn(conflict);
        if (++conflicts % conflictsPerRestart !== 0) continue;
        this.#tick();
        this.#undo(assumptions.length);
        if (this.#learned.length > this.#learnedMax) this.#forget();
        continue;
      }
      const literal = assumptions[this.#decisions.length] ?? this.#choose();
      if (literal === undefined) {
        const on = this.#inputs.filter(([, input]) => this.#values[input] === 1);
        return { result: 'sat', inputs: new Set(on.map(([wire]) => wire)) };
      }
      if (this.#values[literal] === -1) {
        const core = this.#assumptionsAgainst(literal);
        return { result: 'unsat', core: wires.filter((_, i) => core.has(assumptions[i] as Literal)) };
      }
      this.#decisions.push(this.#trail.length);
      if (this.#values[literal] === 0) this.#assign(literal, undefined);
    }
    return { result: 'unknown' };
  }

  /** Adds the clauses of the gates behind the wire. */
  #literalOf(wire: Wire): Literal {
    const known = this.#variables.get(wire >> 1);
    if (known !== undefined) return 2 * known + (wire & 1);
    const operands = (this.#circuit.nodes[wire >> 1] as readonly Wire[]).map((operand) => this.#literalOf(operand));
    const variable = this.#levels.push(0) - 1;
    const own = 2 * variable;
    this.#variables.set(wire >> 1, variable);
    this.#values.push(0, 0);
    this.#watches.push([], []);
    this.#reasons.push(undefined);
    this.#phases.push(not(own));
    this.#agenda.add(variable, operands.length === 0 ? 1e-9 : 0);
    if (operands.length === 0) this.#inputs.push([wire & ~1, own]);
    else
      for (const clause of [...operands.map((one) => [not(own), one]), [own, ...operands.map(not)]]) this.#add(clause);
    return own + (wire & 1);
  }

  /** The clauses only define gates, so they never contradict each other. */
  #add(clause: Clause): void {
    if (clause.some((literal) => this.#values[literal] === 1)) return;
    const open = clause.filter((literal) => this.#values[literal] === 0);
    if (open.length === 1) this.#assign(open[0] as Literal, undefined);
    else this.#watch(open);
  }

  #watch(clause: Clause): void {
    this.#watches[clause[0] as Literal]?.push(clause);
    this.#watches[clause[1] as Literal]?.push(clause);
  }

  #assign(literal: Literal, reason: Clause | undefined): void {
    this.#values[literal] = 1;
    this.#values[literal ^ 1] = -1;
    this.#levels[literal >> 1] = this.#decisions.length;
    this.#reasons[literal >> 1] = reason;
    this.#trail.push(literal);
  }

  #undo(level: number): void {
    if (this.#decisions.length <= level) return;
    this.#propagated = this.#decisions.splice(level)[0] as number;
    while (this.#trail.length > this.#propagated) {
      const literal = this.#trail.pop() as Literal;
      this.#values[literal] = 0;
      this.#values[literal ^ 1] = 0;
      this.#phases[literal >> 1] = literal;
      this.#agenda.restore(literal >> 1);
    }
  }

  #choose(): Literal | undefined {
    for (let variable = this.#agenda.take(); variable !== undefined; variable = this.#agenda.take())
      if (this.#values[2 * variable] === 0) return this.#phases[variable];
    return undefined;
  }

  /** Returns a clause that has become false, if there is one. */
  #propagate(): Clause | undefined {
    const values = this.#values;
    let conflict: Clause | undefined;
    while (conflict === undefined && this.#propagated < this.#trail.length) {
      const falsified = (this.#trail[this.#propagated++] as Literal) ^ 1;
      const clauses = this.#watches[falsified] as Clause[];
      let kept = 0;
      this.work++;
      for (let i = 0; i < clauses.length; i++) {
        const clause = clauses[i] as Clause;
        const other = (clause[0] as Literal) ^ (clause[1] as Literal) ^ falsified;
        if (conflict === undefined && values[other] !== 1) {
          let free = 2;
          while (free < clause.length && values[clause[free] as Literal] === -1) free++;
          clause[0] = other;
          clause[1] = falsified;
          if (free < clause.length) {
            clause[1] = clause[free] as Literal;
            clause[free] = falsified;
            this.#watches[clause[1]]?.push(clause);
            continue;
          }
          if (values[other] === 0) this.#assign(other, clause);
          else conflict = clause;
        }
        clauses[kept++] = clause;
      }
      if (kept < clauses.length) clauses.length = kept;
    }
    return conflict;
  }

  /** Learns the clause of the first unique implication point, and goes back to where that clause applies. */
  #learn(conflict: Clause): void {
    const levelOf = (literal: Literal): number => this.#levels[literal >> 1] as number;
    const seen = new Set<number>();
    const earlier: Literal[] = [];
    let place = this.#trail.length;
    let open = 0;
    let clause = conflict;
    do {
      for (const literal of clause) {
        if (levelOf(literal) === 0 || seen.has(literal >> 1)) continue;
        seen.add(literal >> 1);
        this.#agenda.bump(literal >> 1);
        if (levelOf(literal) === this.#decisions.length) open++;
        else earlier.push(literal);
      }
      do place--;
      while (!seen.has((this.#trail[place] as Literal) >> 1));
      clause = this.#reasons[(this.#trail[place] as Literal) >> 1] as Clause;
    } while (--open > 0);
    const isImplied = (literal: Literal): boolean =>
      this.#reasons[literal >> 1]?.every((other) => seen.has(other >> 1) || levelOf(other) === 0) === true;
    const rest = earlier.filter((literal) => !isImplied(literal)).sort((a, b) => levelOf(b) - levelOf(a));
    const learned = [not(this.#trail[place] as Literal), ...rest];
    const levels = new Set(rest.map(levelOf)).size;
    if (levels > 2) this.#learned.push([learned, levels]);
    this.#undo(rest[0] === undefined ? 0 : levelOf(rest[0]));
    if (rest.length > 0) this.#watch(learned);
    this.#assign(learned[0] as Literal, learned);
    this.#agenda.decay();
  }

  /** Drops the worse half of the learned clauses, because each slows down propagation. */
  #forget(): void {
    const ranked = this.#learned.toReversed().sort(([, a], [, b]) => a - b);
    const dropped = new Set(ranked.splice(ranked.length >> 1).map(([clause]) => clause));
    for (const literal of new Set([...dropped].flatMap((clause) => clause.slice(0, 2))))
      this.#watches[literal] = (this.#watches[literal] as Clause[]).filter((clause) => !dropped.has(clause));
    this.#learned = ranked.toReversed();
    this.#learnedMax += 150;
  }

  /** The false assumption, and those from which that follows. */
  #assumptionsAgainst(assumption: Literal): Set<Literal> {
    const core = new Set([assumption]);
    const causes = new Set([assumption >> 1]);
    for (const variable of causes) {
      if (this.#levels[variable] === 0) continue;
      const reason = this.#reasons[variable];
      if (reason === undefined) core.add(2 * variable + Number(this.#values[2 * variable] === -1));
      else for (const literal of reason) causes.add(literal >> 1);
    }
    return core;
  }
}
