/** Boolean circuits of inputs and AND gates. Equal gates are shared, so an unchanged formula costs nothing. */

/** Twice the number of a node, plus one if it is negated. */
export type Wire = number;

export const ON: Wire = 0;
export const OFF: Wire = 1;

export const not = (wire: Wire): Wire => wire ^ 1;

/** The module has a construct or a size for which no circuit is built. */
export class Unencodable extends Error {}

/** The result of `compute`, or `undefined` if it throws `Unencodable`. */
export const ifEncodable = <T>(compute: () => T): T | undefined => {
  try {
    return compute();
  } catch (error) {
    if (error instanceof Unencodable) return undefined;
    throw error;
  }
};

const nodesMax = 2_000_000;

export class Circuit {
  /** The operands of each node. An input has none. */
  readonly nodes: (readonly Wire[])[] = [[]];
  readonly #gates = new Map<number | string, Wire>();

  input(): Wire {
    return this.#node([]);
  }

  and(a: Wire, b: Wire): Wire {
    if (a === OFF || b === OFF || a === not(b)) return OFF;
    if (a === ON || b === ON || a === b) return Math.max(a, b);
    return a < b ? this.#gate(a * 2 ** 24 + b, [a, b]) : this.#gate(b * 2 ** 24 + a, [b, a]);
  }

  or(a: Wire, b: Wire): Wire {
    return not(this.and(not(a), not(b)));
  }

  all(wires: readonly Wire[]): Wire {
    if (wires.includes(OFF)) return OFF;
    const open = [...new Set(wires)].filter((wire) => wire !== ON).sort((a, b) => a - b);
    return open.length <= 2 ? this.and(open[0] ?? ON, open[1] ?? ON) : this.#gate(open.join(), open);
  }

  any(wires: readonly Wire[]): Wire {
    return not(this.all(wires.map(not)));
  }

  /** Wires of which exactly one is on. It is the first if their inputs are all off. */
  oneOf(count: number): Wire[] {
    const wires: Wire[] = [];
    let rest = ON;
    for (let i = 1; i < count; i++) {
      const input = this.input();
      wires.push(this.and(rest, input));
      rest = this.and(rest, not(input));
    }
    return count === 0 ? [] : [rest, ...wires];
  }

  /** The values of the wires if exactly these inputs are on. */
  simulate(inputs: ReadonlySet<Wire>): (wire: Wire) => boolean {
    const values = new Int8Array(this.nodes.length);
    const isOn = (wire: Wire): boolean => {
      const node = wire >> 1;
      if (values[node] === 0) {
        const operands = this.nodes[node] as readonly Wire[];
        values[node] = (operands.length === 0 ? node === 0 || inputs.has(2 * node) : operands.every(isOn)) ? 1 : -1;
      }
      return (values[node] === 1) === ((wire & 1) === 0);
    };
    return isOn;
  }

  #gate(key: number | string, operands: readonly Wire[]): Wire {
    return this.#gates.getOrInsertComputed(key, () => this.#node(operands));
  }

  #node(operands: readonly Wire[]): Wire {
    if (this.nodes.length >= nodesMax) throw new Unencodable('the circuit is too large');
    return 2 * (this.nodes.push(operands) - 1);
  }
}
