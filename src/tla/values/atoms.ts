/** The strings and model values of one spec. */
import { mixA, mixB } from './hash.js';
import { Atom, reserveValue, SetValue, type StringTable } from './value.js';

/** The rank of every string that does not appear in the spec. */
const computedRank = 2 ** 30;

const domainsMax = 4_096;

export class Atoms implements StringTable {
  readonly #ranks: Map<string, number>;
  readonly #strings = new Map<string, Atom>();
  readonly #modelValues = new Map<string, Atom>();
  readonly #domains = new Map<string, SetValue>();

  /** A table with the order of `ordered`, if given. It can be dropped, so that computed strings do not pile up. */
  constructor(ordered?: Atoms) {
    this.#ranks = ordered === undefined ? new Map() : ordered.#ranks;
  }

  /** Gives `text` the next place in the order of atoms, unless it has one. Call it before the atom is made. */
  rank(text: string): void {
    if (!this.#ranks.has(text)) this.#ranks.set(text, this.#ranks.size);
  }

  /** A string that appears in the spec. */
  literal(text: string): Atom {
    this.rank(text);
    return this.string(text);
  }

  string(text: string): Atom {
    return this.#strings.get(text) ?? this.#add(this.#strings, text, false);
  }

  modelValue(name: string): Atom {
    this.rank(name);
    return this.computedModelValue(name);
  }

  /** A model value that gets no place in the order, because threads may compute such values at different times. */
  computedModelValue(name: string): Atom {
    return this.#modelValues.get(name) ?? this.#add(this.#modelValues, name, true);
  }

  /** The set of these sorted atoms. Functions are compared faster if they share their domain, so it is made once. */
  domain(keys: readonly Atom[]): SetValue {
    const name = JSON.stringify(keys.map(({ text, isModelValue }) => (isModelValue ? [text] : text)));
    const domain = this.#domains.get(name) ?? new SetValue(keys);
    if (this.#domains.size < domainsMax) this.#domains.set(name, domain);
    return domain;
  }

  /** The strings that have been used so far, in their order. */
  get texts(): string[] {
    return [...this.#ranks.keys()].filter((text) => this.#strings.has(text) || this.#modelValues.has(text));
  }

  existingModelValue(name: string): Atom | undefined {
    return this.#modelValues.get(name);
  }

  #add(table: Map<string, Atom>, text: string, isModelValue: boolean): Atom {
    reserveValue(text.length >>> 2);
    let a = isModelValue ? 0x1b873593 : 0x0e6546b6;
    let b = isModelValue ? 0x165667b1 : 0x61c88647;
    for (let i = 0; i < text.length; i++) {
      a = mixA((a + text.charCodeAt(i) + 1) | 0);
      b = mixB((b + text.charCodeAt(i) + 1) | 0);
    }
    const atom = new Atom({ text, isModelValue, rank: this.#ranks.get(text) ?? computedRank, table: this }, a, b);
    table.set(text, atom);
    return atom;
  }
}
