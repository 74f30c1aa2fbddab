/** Generates PlusCal algorithms over bits. Some are illegal, and the recorded answers leave those out. */
import { moduleText } from '../specs.js';
import { Choices } from './choices.js';

const tla = String.raw;

/** What a statement may mention. */
interface Scope {
  readonly reads: readonly string[];
  readonly writes: readonly string[];
  readonly callees: readonly string[];
  /** The labels of the process or procedure so far. */
  readonly labels: string[];
  readonly isProcedure: boolean;
}

const definitions = `define { Sum == (x + y) % 2
         Plus(n) == (x + n) % 2 }
macro Flip(m) { m := 1 - m }
macro Put(m, e) { m := 1 - e; await m <= 1 + e }
macro Cell(m, k) { Flip(m[k]) }`;

const properties = tla`Moves == <>(x = 1 \/ y = 0 \/ f[0] = 1)
Returns == []<>(x = 0)
Settles == <>[][FALSE]_vars
Runs == WF_vars(Next)`;

export const configText = 'SPECIFICATION Spec CONSTRAINT Bound PROPERTY Moves Returns Settles Runs';

class Generator {
  readonly #random: Choices;
  readonly #hasProcesses: boolean;
  readonly #hasProcedures: boolean;
  readonly #hasLabels: boolean;
  /** Whether the processes and procedures use the same names for their labels and variables. */
  readonly #sharesNames: boolean;
  #names = 0;

  constructor(random: Choices) {
    this.#random = random;
    this.#hasProcesses = random.chance(0.65);
    this.#hasProcedures = random.chance(0.45);
    this.#hasLabels = this.#hasProcesses || random.chance(0.6);
    this.#sharesNames = random.chance(0.4);
  }

  module(): string {
    const random = this.#random;
    const procedures = this.#hasProcedures
      ? [this.#procedure('R', random.chance(0.2) ? ['R'] : []), this.#procedure('Q', ['R'])]
      : [];
    const main = this.#hasProcesses
      ? [
          this.#process('One', random.oneOf('= 2', tla`\in {2}`)),
          this.#process('Two', random.oneOf('= 1', tla`\in {1}`, tla`\in {0, 1}`)),
        ]
      : [this.#body(this.#scope([]))];
    const shallow = this.#hasProcesses ? tla`\A p \in ProcSet : Len(stack[p]) <= 2` : 'Len(stack) <= 2';
    return tla`EXTENDS Integers, Sequences, TLC
(* PlusCal options (label${random.oneOf('', '', ', wf', ', sf', ', wfNext', ', nof', ', termination')}) *)
(* --${random.oneOf('', '', 'fair ')}algorithm A {
variables x = 0, y ${random.oneOf('= 1', tla`\in {x, 1}`)}, f = [i \in 0..1 |-> 0];
${[definitions, ...procedures, ...main].join('\n')}
} *)
\* BEGIN TRANSLATION
VARIABLE outdated
\* END TRANSLATION
Bound == ${this.#hasProcedures ? shallow : 'TRUE'}
${properties}`;
  }

  #scope(locals: readonly string[]): Scope {
    const writes = ['x', 'y', ...locals];
    const reads = this.#hasProcesses ? [...writes, '(self % 2)'] : writes;
    return { reads, writes, callees: this.#hasProcedures ? ['Q', 'R'] : [], labels: [], isProcedure: false };
  }

  #procedure(name: string, callees: readonly string[]): string {
    const [parameter, local] = this.#sharesNames ? ['a', 'v'] : [`a${name}`, `v${name}`];
    const scope = { ...this.#scope([parameter, local]), callees, isProcedure: true };
    const initial = this.#random.oneOf('0', 'x', parameter, 'Sum');
    const body = `${this.#statements(scope, 1, true)}; ${this.#label(scope, 0.5)}return`;
    return `procedure ${name}(${parameter} = 0) variable ${local} = ${initial}; { ${body} }`;
  }

  #process(name: string, ids: string): string {
    const local = this.#sharesNames ? 'v' : `v${name}`;
    const fairness = this.#random.oneOf('', 'fair ', 'fair ', 'fair+ ');
    const initial = this.#random.oneOf('= 0', '= x', '= self % 2', tla`\in {0, self % 2}`);
    const text = `${fairness}process (${name} ${ids}) variable ${local} ${initial}; ${this.#body(this.#scope([local]))}`;
    // The standard translator does not define `self` everywhere in a single process.
    return ids.startsWith('=') ? text.replaceAll('self', ids.slice(2)) : text;
  }

  #body(scope: Scope): string {
    if (this.#random.chance(0.75)) return `{ ${this.#statements(scope, 2, true)} }`;
    return `{ ${this.#label(scope, 1)}while (TRUE) { ${this.#statements(scope, 1)} } }`;
  }

  #label({ labels }: Scope, probability: number): string {
    if (!this.#hasLabels || !this.#random.chance(probability)) return '';
    const name = `L${this.#sharesNames ? labels.length : this.#names++}`;
    labels.push(name);
    return `${name}:${this.#random.oneOf('', '', '', '', '+', '-')} `;
  }

  #statements(scope: Scope, depth: number, isBody = false): string {
    const labeled = (i: number): string =>
      this.#label(scope, isBody && i === 0 ? 1 : 0.25) + this.#statement(scope, depth);
    return Array.from({ length: this.#random.int(1, isBody ? 3 : 2) }, (_, i) => labeled(i)).join(';\n');
  }

  #bit({ reads }: Scope): string {
    const name = this.#random.pick(reads);
    return this.#random.oneOf('0', '1', name, name, `1 - ${name}`, `f[${name}]`, 'Sum', `Plus(${name})`);
  }

  #statement(scope: Scope, depth: number): string {
    const random = this.#random;
    const bit = (): string => this.#bit(scope);
    const test = (): string => `${random.pick(scope.reads)} ${random.oneOf('=', '#', '<=', '>=')} ${bit()}`;
    const target = (): string => (random.chance(0.25) ? `f[${bit()}]` : random.pick(scope.writes));
    const block = (): string => `{ ${this.#statements(scope, depth - 1)} }`;
    if (random.chance(0.3)) return `${target()} := ${bit()}`;
    return random.either<string>(
      () => `x := ${bit()} || ${random.oneOf('y', 'f[x]', 'f[0] := f[1] || f[1]')} := ${bit()}`,
      () => random.oneOf('skip', `await ${test()}`, tla`assert ${test()} \/ ${test()} \/ ${test()}`),
      () => random.oneOf(`Flip(${target()})`, `Put(${target()}, ${bit()})`, `Cell(f, ${bit()})`),
      depth > 0 && (() => `if (${test()}) ${block()}${random.chance(0.5) ? ` else ${block()}` : ''}`),
      depth > 0 && (() => `either ${block()} or ${block()}`),
      depth > 0 && (() => `while (${random.chance(0.25) ? 'TRUE' : test()}) ${block()}`),
      depth > 0 && (() => this.#with(scope)),
      scope.callees.length > 0 && (() => this.#call(scope)),
      scope.labels.length > 0 && random.chance(0.5) && (() => `goto ${random.oneOf(...scope.labels, 'Done')}`),
      scope.isProcedure && random.chance(0.4) && (() => 'return'),
    );
  }

  #with(scope: Scope): string {
    const name = `w${this.#names++}`;
    const binding = this.#random.oneOf(`= ${this.#bit(scope)}`, tla`\in {${this.#bit(scope)}, 1}`);
    return `with (${name} ${binding}) { ${this.#statement({ ...scope, reads: [...scope.reads, name, name] }, 0)} }`;
  }

  #call(scope: Scope): string {
    const random = this.#random;
    const call = `call ${random.pick(scope.callees)}(${this.#bit(scope)})`;
    if (scope.isProcedure && random.chance(0.4)) return `${call}; return`;
    return scope.labels.length > 0 && random.chance(0.2) ? `${call}; goto ${random.pick(scope.labels)}` : call;
  }
}

/** The text of M.tla, with an outdated translation. */
export const algorithmOf = (seed: number): string => moduleText('M', new Generator(new Choices(seed)).module());
