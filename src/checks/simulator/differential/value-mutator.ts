/** Mutation fuzzing: changes one part of a value that occurred in a run. */
import type { Random } from '../../../platform/random.js';

/** The maximum number of values remembered per field name. */
const seenMax = 16;

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array);

/** Mutates plain values. A result may violate its schema, in which case encoding it fails. */
export class ValueMutator {
  readonly #random: Random;
  readonly #seen = new Map<string, unknown[]>();
  readonly #leap: number;

  /** `leap` is the most that it adds to a number. */
  constructor(random: Random, leap = 1000) {
    this.#leap = leap;
    this.#random = random;
  }

  /** Remembers the parts of `value`: each may take the place of another one in a field of the same name. */
  see(value: unknown): void {
    if (Array.isArray(value)) for (const item of value.slice(0, seenMax)) this.see(item);
    if (!isRecord(value)) return;
    for (const [name, part] of Object.entries(value)) {
      const seen = this.#seen.get(name) ?? [];
      seen[seen.length < seenMax ? seen.length : this.#random.int(0, seenMax - 1)] = part;
      this.#seen.set(name, seen);
      this.see(part);
    }
  }

  /** Returns `value` with at most one part changed. The other parts are shared. */
  bent<V>(value: V): V {
    this.see(value);
    return this.#changed(value) as V;
  }

  #changed(value: unknown): unknown {
    const random = this.#random;
    if (typeof value === 'boolean') return !value;
    if (typeof value === 'number') return Math.max(0, value + random.pick([-value, -1, 1, 1, 2, this.#leap]));
    if (value instanceof Uint8Array) return this.#bytes(value);
    if (Array.isArray(value)) return this.#list(value);
    if (!isRecord(value)) return value;
    const names = Object.keys(value).filter((name) => name !== 'tag');
    if (names.length === 0) return value;
    const name = random.pick(names);
    const part = value[name];
    const others = (this.#seen.get(name) ?? []).filter((other) => other !== part && other !== undefined);
    const isSwapped = others.length > 0 && (part === null || typeof part === 'string' || random.chance(0.25));
    return { ...value, [name]: isSwapped ? random.pick(others) : this.#changed(part) };
  }

  #bytes(bytes: Uint8Array): Uint8Array {
    const longer = new Uint8Array(bytes.length + 1);
    longer.set(bytes);
    const at = this.#random.int(0, bytes.length - 1);
    const flipped = Uint8Array.from(bytes).fill((bytes[at] ?? 0) ^ 1, at, at + 1);
    return this.#random.pick([longer, flipped, bytes.subarray(0, -1), new Uint8Array()]);
  }

  #list(items: readonly unknown[]): readonly unknown[] {
    if (items.length === 0) return items;
    const at = this.#random.int(0, items.length - 1);
    if (this.#random.chance(0.5)) return items.with(at, this.#changed(items[at]));
    return this.#random.pick([items.toSpliced(at, 1), items.toSpliced(at, 0, items[at]), items.toReversed()]);
  }
}
