/** Writes terms as SMT-LIB. Quantifiers, sums and picks become constants, which axioms.ts constrains. */
import { isNonlinear } from './axioms.js';
import * as T from './terms.js';

export const integer = (value: bigint): string => (value < 0n ? `(- ${-value})` : `${value}`);

interface Written {
  readonly name: string;
  /** The number of `let` blocks that it needs. */
  readonly depth: number;
}

/** `a - b = 0` as `[a, b]`, from which the solver's congruence closure learns more. */
const operandsOf = (term: T.Term): readonly T.Term[] => {
  const [first] = term.args;
  const isPair = term.op === 'eq' && first?.op === 'lin' && first.constant === 0n && `${first.factors}` === '1,-1';
  return isPair ? first.args : term.args;
};

export class SmtWriter {
  readonly declarations: Map<string, string> = new Map();
  /** Different literals get different codes. A string that is no literal may have any code. */
  readonly codes: Map<string, bigint> = new Map();

  readonly #isLinear: boolean;

  /** If it `isLinear`, a product of unknowns is an uninterpreted function. */
  constructor(isLinear: boolean) {
    this.#isLinear = isLinear;
  }

  codeOf(literal: string): bigint {
    return this.codes.getOrInsert(literal, BigInt(-1000 - this.codes.size));
  }

  write(formula: T.Term): string {
    const blocks: string[][] = [];
    const written = new Map<T.Term, Written>();
    const bind = (term: T.Term): Written => {
      const leaf = this.#leaf(term);
      if (leaf !== undefined) return { name: leaf, depth: 0 };
      const operands = operandsOf(term).map(visit);
      const depth = Math.max(...operands.map((one) => one.depth));
      const names = operands.map(({ name }) => name);
      blocks[depth] ??= [];
      blocks[depth].push(`(t${term.id} ${this.#operation(term, names)})`);
      return { name: `t${term.id}`, depth: depth + 1 };
    };
    const visit = (term: T.Term): Written => written.getOrInsertComputed(term, bind);
    const { name } = visit(formula);
    return `${blocks.map((block) => `(let (${block.join(' ')}) `).join('')}${name}${')'.repeat(blocks.length)}`;
  }

  #declare(name: string, arity: number, sort: T.Sort): string {
    if (!this.declarations.has(name))
      this.declarations.set(name, `(declare-fun ${name} (${'Int '.repeat(arity)}) ${sort})`);
    return name;
  }

  #leaf(term: T.Term): string | undefined {
    if (term.op === 'true' || term.op === 'false') return term.op;
    if (term.op === 'int') return integer(term.value);
    if (term.op === 'text') return integer(this.codeOf(term.value));
    if (term.free !== 0) throw new Error('a variable is free in a query');
    if (T.isBinder(term) || term.op === 'pick') return this.#declare(`q${term.id}`, 0, term.sort);
    return term.op === 'app' && term.args.length === 0 ? this.#declare(`f${term.fn.id}`, 0, term.sort) : undefined;
  }

  #operation(term: T.Term, operands: readonly string[]): string {
    if (term.op === 'app')
      return `(${this.#declare(`f${term.fn.id}`, operands.length, term.sort)} ${operands.join(' ')})`;
    if (this.#isLinear && isNonlinear(term)) {
      const [a, b] = operands;
      // Sorting the factors makes the function commutative.
      const args = term.op === 'mul' ? `(ite (<= ${a} ${b}) ${a} ${b}) (ite (<= ${a} ${b}) ${b} ${a})` : `${a} ${b}`;
      return `(${this.#declare(`any_${term.op}`, 2, 'Int')} ${args})`;
    }
    if (term.op === 'le') return `(<= ${operands[0]} 0)`;
    if (term.op === 'eq') return `(= ${operands[0]} ${operands[1] ?? 0})`;
    if (term.op !== 'lin') return `(${term.op === 'mul' ? '*' : term.op} ${operands.join(' ')})`;
    const parts = term.factors.map((factor, i) =>
      factor === 1n ? operands[i] : `(* ${integer(factor)} ${operands[i]})`,
    );
    return `(+ ${integer(term.constant)} ${parts.join(' ')})`;
  }
}
