/**
 * Finds the cheapest lemma that is false in a given state and true in the whole pool. For one row of that state, this
 * is a cheapest set of atoms in which every good row differs from it. Good rows are gathered only as candidates fail.
 */
import type { Shape, ShapeAtom } from '../language/language.js';
import type { Sample } from '../model/sample.js';
import { Lemma } from './lemma.js';
import type { Pool } from './pool.js';
import { Rows } from './rows.js';

/** How complex a lemma may be. */
export interface Limits {
  readonly costMax: number;
  readonly literalsMax: number;
}

/** What the searches of all rows share. */
interface Context {
  readonly literalsMax: number;
  readonly tick: () => void;
  /** Only a lemma that costs less is of interest. */
  bound: number;
  /** Returns false if it has added rows that refute the clause. */
  readonly offer: (atoms: readonly number[], isTrue: (atom: number) => boolean, cost: number) => boolean;
}

const bitCount = (word: number): number => {
  const pairs = word - ((word >>> 1) & 0x55555555);
  const nibbles = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
};

class RowSearch {
  readonly #atoms: readonly ShapeAtom[];
  readonly #good: Rows;
  readonly #own: Int32Array;
  readonly #context: Context;
  /** The offsets of the good rows. The nearest come first, because they leave the fewest atoms to choose from. */
  readonly #order: number[] = [];
  readonly #chosen: number[] = [];
  /** The atoms that may still be chosen. */
  readonly #open: Int32Array;

  constructor(atoms: readonly ShapeAtom[], good: Rows, own: Int32Array, open: Int32Array, context: Context) {
    this.#atoms = atoms;
    this.#good = good;
    this.#own = own;
    this.#open = open;
    this.#context = context;
    this.#takeNewRows();
  }

  /** The rows before `from` differ in a chosen atom. */
  search(from: number, cost: number): void {
    const context = this.#context;
    if (this.#chosen.length < 3) context.tick();
    let next = this.#firstAlike(from);
    while (next === this.#order.length) {
      if (cost >= context.bound || context.offer(this.#chosen, (at) => this.#isTrue(at), cost)) return;
      this.#takeNewRows();
      next = this.#firstAlike(next);
      if (next === this.#order.length) return;
    }
    if (this.#chosen.length === context.literalsMax || cost + 1 >= context.bound) return;
    const isLast = this.#chosen.length + 1 === context.literalsMax || cost + 2 >= context.bound;
    const candidates = this.#differences(next, isLast);
    const tried: number[] = [];
    for (const at of candidates) {
      const { weight, denialWeight } = this.#atoms[at] as ShapeAtom;
      if (cost + 0.6 + weight >= context.bound) break;
      const more = cost + 1 + weight + (this.#isTrue(at) ? denialWeight : 0);
      (this.#open[at >> 5] as number) &= ~(1 << at);
      tried.push(at);
      if (more >= context.bound) continue;
      this.#chosen.push(at);
      this.search(next + 1, more);
      this.#chosen.pop();
    }
    for (const at of tried) (this.#open[at >> 5] as number) |= 1 << at;
  }

  #isTrue(at: number): boolean {
    return (((this.#own[at >> 5] as number) >>> at) & 1) === 1;
  }

  #takeNewRows(): void {
    const { data, words, count } = this.#good;
    const own = this.#own;
    const buckets: number[][] = [];
    for (let offset = this.#order.length * words; offset < count * words; offset += words) {
      let distance = 0;
      for (let w = 0; w < words; w++) distance += bitCount((data[offset + w] as number) ^ (own[w] as number));
      buckets[distance] ??= [];
      buckets[distance]?.push(offset);
    }
    for (const bucket of buckets) for (const offset of bucket ?? []) this.#order.push(offset);
  }

  /** The position of the first row that agrees with this one on all chosen atoms. */
  #firstAlike(from: number): number {
    const { data } = this.#good;
    const own = this.#own;
    const order = this.#order;
    const chosen = this.#chosen;
    rows: for (let next = from; next < order.length; next++) {
      const offset = order[next] as number;
      for (let i = 0; i < chosen.length; i++) {
        const at = chosen[i] as number;
        if ((((data[offset + (at >> 5)] as number) ^ (own[at >> 5] as number)) >>> at) & 1) continue rows;
      }
      return next;
    }
    return order.length;
  }

  /** The open atoms in which the row at `first` differs. The last atom of a clause must serve all remaining rows. */
  #differences(first: number, isLast: boolean): number[] {
    const { data, words } = this.#good;
    const mask = Array.from(this.#open);
    for (let next = first; next < this.#order.length; next = this.#firstAlike(next + 1)) {
      const offset = this.#order[next] as number;
      let any = 0;
      for (let w = 0; w < words; w++) {
        (mask[w] as number) &= (data[offset + w] as number) ^ (this.#own[w] as number);
        any |= mask[w] as number;
      }
      if (any === 0) return [];
      if (!isLast) break;
    }
    const found: number[] = [];
    for (let w = 0; w < words; w++)
      for (let bits = mask[w] as number; bits !== 0; bits &= bits - 1)
        found.push(32 * w + 31 - Math.clz32(bits & -bits));
    return found;
  }
}

export class Separator {
  /** The keys of lemmas that the prover cannot use. */
  readonly banned = new Set<string>();
  readonly #pool: Pool;
  readonly #tick: () => void;
  readonly #good = new Map<Shape, Rows>();

  constructor(pool: Pool, tick: () => void) {
    this.#pool = pool;
    this.#tick = tick;
  }

  /** The lemma is false in the `others` too. Low bounds are tried first, because the search grows steeply with them. */
  separate(
    sample: Sample,
    shapes: readonly Shape[],
    { costMax, literalsMax }: Limits,
    others: readonly Sample[] = [],
  ): Lemma | undefined {
    const own = new Map<Shape, Rows>();
    let best: Lemma | undefined;
    for (let bound = 4.5; best === undefined && bound < costMax + 1.5; bound += 1.5)
      for (const shape of shapes) {
        const limit: number = best?.cost ?? Math.min(bound, costMax);
        if (shape.weight + Math.max(1, shape.domains.length - 1) >= limit) continue;
        if ([sample, ...others].some((one) => shape.domains.some((domain) => one.bindingsOf(domain).length === 0)))
          continue;
        this.#tick();
        const rows = own.get(shape) ?? new Rows(shape);
        if (!own.has(shape)) rows.add(sample, true);
        own.set(shape, rows);
        best = this.#separateIn(shape, rows, { costMax: limit, literalsMax }, others) ?? best;
      }
    sample.forget();
    return best;
  }

  #separateIn(shape: Shape, own: Rows, { costMax, literalsMax }: Limits, others: readonly Sample[]): Lemma | undefined {
    const atoms = shape.atoms();
    const good = this.#good.get(shape) ?? new Rows(shape);
    this.#good.set(shape, good);
    let best: Lemma | undefined;
    const offer: Context['offer'] = (chosen, isTrue, cost) => {
      this.#tick();
      const literals = chosen.map((at) => ({ atom: atoms[at] as ShapeAtom, isPositive: !isTrue(at) }));
      const lemma = new Lemma(shape, literals, cost);
      if (lemma.isBroken || this.banned.has(lemma.key)) return true;
      // A clause that is of no use gets a short test too, because its witness rules out many similar clauses.
      const isUseful = !others.some((other) => lemma.holdsIn(other));
      const witness = this.#pool.refute(lemma, isUseful ? Number.POSITIVE_INFINITY : 150);
      if (witness !== undefined) good.add(witness);
      else if (isUseful && !lemma.isBroken) {
        best = lemma;
        context.bound = cost - 0.001;
      }
      return witness === undefined;
    };
    const context: Context = { bound: costMax - 0.001, literalsMax, offer, tick: this.#tick };
    const open = new Int32Array(own.words);
    for (const [at, { template }] of atoms.entries()) if (!template.isBroken) (open[at >> 5] as number) |= 1 << at;
    for (let row = 0; row < own.count; row++) {
      if (good.has(own.data, row)) continue;
      const bits = own.data.subarray(row * own.words, (row + 1) * own.words);
      new RowSearch(atoms, good, bits, open, context).search(0, shape.weight);
    }
    return best;
  }
}
