/**
 * One way through a step, as a TLA+ formula that grows at its end. A step may assign a variable several times, so each
 * new value gets a name, and only the end of the step primes variables. Branches meet again in a LET definition, which
 * keeps the formula's size linear.
 */
import type { Definition, Expression } from '../../syntax/tree.js';
import type { Nodes } from './nodes.js';

/** The key under which a read macro keeps the value that it yields. */
export const yielded = '#yield';

export class Path {
  /** The name of the current value of each variable that was assigned. */
  readonly values: Map<string, string>;
  readonly #counter: { names: number };
  #conjuncts: Expression[];

  /** The path appends to `conjuncts`. */
  constructor(conjuncts: Expression[], from?: Path) {
    this.#conjuncts = conjuncts;
    this.values = new Map(from?.values);
    this.#counter = from === undefined ? { names: 0 } : from.#counter;
  }

  valueOf(key: string, nodes: Nodes): Expression {
    const name = this.values.get(key);
    if (name !== undefined || key !== yielded) return nodes.apply(name ?? key);
    return nodes.apply('TLC!Assert', nodes.apply('FALSE'), nodes.string('the read macro must yield a value'));
  }

  require(condition: Expression): void {
    this.#conjuncts.push(condition);
  }

  /** Binds a name for the rest of the path. As with any LET, the value is computed only if it is used. */
  define(nodes: Nodes, value: Expression, name = this.#freshName()): string {
    this.#nest(nodes, (rest) => nodes.let([nodes.definition(name, [], value)], rest));
    return name;
  }

  /** Goes on once for each element of `set`. */
  choose(nodes: Nodes, set: Expression, name: string): void {
    this.#nest(nodes, (rest) => nodes.binder('\\E', name, set, rest));
  }

  /** The value is computed at once, so an error in it is found even if the step turns out to be disabled. */
  assign(nodes: Nodes, variable: string, value: Expression): void {
    const name = this.#freshName();
    this.choose(nodes, nodes.list('set', [value]), name);
    this.values.set(variable, name);
  }

  /**
   * Splits the path. Each branch returns its open end, or `undefined` if it ends the step. `combine` makes the formula
   * that selects a branch. The result is the path after the branches.
   */
  branch(
    nodes: Nodes,
    branches: readonly ((path: Path) => Path | undefined)[],
    combine: (formulas: Expression[]) => Expression,
  ): Path | undefined {
    const formulas: Expression[] = [];
    const ends = branches.flatMap((run) => {
      const conjuncts: Expression[] = [];
      formulas.push(nodes.and(conjuncts));
      return run(new Path(conjuncts, this)) ?? [];
    });
    const definitions: Definition[] = [];
    this.require(ends.length > 1 ? nodes.let(definitions, combine(formulas)) : combine(formulas));
    if (ends.length <= 1) return ends[0];
    const keys = new Set(
      ends.flatMap(({ values }) => [...values.keys()].filter((key) => values.get(key) !== this.values.get(key))),
    );
    const [name, conjuncts] = [this.#freshName(), [] as Expression[]];
    const joined = new Path(conjuncts, this);
    for (const key of keys) joined.values.set(key, this.#freshName());
    definitions.push(
      nodes.definition(
        name,
        [...keys].map((key) => joined.values.get(key) as string),
        nodes.and(conjuncts),
      ),
    );
    for (const end of ends) end.require(nodes.apply(name, ...[...keys].map((key) => end.valueOf(key, nodes))));
    return joined;
  }

  #freshName(): string {
    return `#${this.#counter.names++}`;
  }

  #nest(nodes: Nodes, around: (rest: Expression) => Expression): void {
    const rest: Expression[] = [];
    this.require(around(nodes.and(rest)));
    this.#conjuncts = rest;
  }
}
