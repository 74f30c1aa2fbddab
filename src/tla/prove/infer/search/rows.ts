/** A row has one bit for each atom of a shape: its truth value in one state, for one binding of the quantifiers. */
import type { Shape } from '../language/language.js';
import { evaluatorOf, type Sample } from '../model/sample.js';

/** A state with more bindings than this contributes only some of them. */
const bindingsMax = 20_000;

/** A set of rows of one shape. */
export class Rows {
  /** The length of a row. */
  readonly words: number;
  /** All rows, one after the other. It is replaced when it grows. */
  data: Int32Array;
  count = 0;
  readonly #shape: Shape;
  readonly #known = new Set<number>();

  constructor(shape: Shape) {
    this.#shape = shape;
    this.words = (shape.atoms().length >> 5) + 1;
    this.data = new Int32Array(16 * this.words);
  }

  has(data: Int32Array, row: number): boolean {
    return this.#known.has(this.#hashOf(data, row));
  }

  /** Adds the rows of a state. With `isOrdered`, it leaves out those that only swap two like quantifiers. */
  add(sample: Sample, isOrdered = false): void {
    const { words } = this;
    const { domains } = this.#shape;
    const atoms = this.#shape.atoms();
    const sizes = domains.map((domain) => sample.bindingsOf(domain).length);
    const choices = choicesAmong(sizes, (i) => isOrdered && domains[i] === domains[i - 1]);
    const count = choices.length / Math.max(1, sizes.length);
    if (count === 0) return;
    for (const { template } of atoms) evaluatorOf(sample.world, template);
    const fresh = new Int32Array(count * words);
    for (const [at, { template, positions }] of atoms.entries()) {
      if (template.isBroken) continue;
      const table = sample.tableOf(template);
      for (let row = 0; row < count; row++) {
        let place = 0;
        for (const i of positions) place = place * (sizes[i] as number) + (choices[row * sizes.length + i] as number);
        (fresh[row * words + (at >> 5)] as number) |= (table[place] as number) << at;
      }
    }
    for (let row = 0; row < count; row++)
      if (this.#known.size < this.#known.add(this.#hashOf(fresh, row)).size)
        this.#append(fresh.subarray(row * words, (row + 1) * words));
  }

  #append(row: Int32Array): void {
    if (this.data.length < (this.count + 1) * this.words) {
      const larger = new Int32Array(2 * this.data.length);
      larger.set(this.data);
      this.data = larger;
    }
    this.data.set(row, this.count++ * this.words);
  }

  #hashOf(data: Int32Array, row: number): number {
    let a = 0;
    let b = 0;
    for (let i = row * this.words; i < (row + 1) * this.words; i++) {
      a = Math.imul(a ^ (a >>> 15) ^ (data[i] as number), 0x9e3779b1);
      b = Math.imul((b ^ (b >>> 13)) + (data[i] as number), 0x85ebca6b);
    }
    return (a >>> 0) * 2 ** 20 + (b >>> 12);
  }
}

/** All lists of indexes below `sizes`, one after the other. Where `follows`, an index is at least the one before. */
const choicesAmong = (sizes: readonly number[], follows: (position: number) => boolean): number[] => {
  if (sizes.length === 0) return [0];
  const all: number[] = [];
  const choice: number[] = [];
  const extend = (position: number): void => {
    if (position === sizes.length) all.push(...choice);
    else
      for (let i = follows(position) ? (choice[position - 1] as number) : 0; i < (sizes[position] as number); i++) {
        if (all.length >= bindingsMax * sizes.length) return;
        choice[position] = i;
        extend(position + 1);
      }
  };
  extend(0);
  return all;
};
