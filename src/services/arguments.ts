/**
 * Generates the arguments of a service's requests for one run. Keys come from a small set, so that requests conflict.
 * Written values are unique in most runs, so that a stale read is visible. IDs come from earlier results.
 */
import { isBigint } from '../network/codec/schema.js';
import type { Random } from '../platform/random.js';
import { kindIfAny } from '../protocol/values/kind.js';
import type { Request } from './api.js';
import type { Definition, RequestDefinition } from './definition.js';
import type { Shape } from './shape.js';

/** Names only shift the odds: every argument plays every part in some runs. */
const valueName = /^(new|next)|(value|item|element|message|body|data|payload|job|text|entry)s?$/i;
const referenceName = /^(old|expect)|(id|token|version|ticket|receipt)$/i;

/** How one run fills the arguments of one name. */
interface Habit {
  /** Whether writes get values that were never used. */
  readonly isUnique: boolean;
  /** Whether values that were recently written or returned are preferred. */
  readonly refersBack: boolean;
}

/** The strings and whole numbers in a value. `withFields` includes the names of fields, which may be keys. */
export const scalarsIn = (value: unknown, withFields: boolean): readonly unknown[] => {
  const kinded = kindIfAny(value);
  if (kinded === undefined || kinded.kind === 'bytes') return [];
  if (kinded.kind === 'primitive')
    return typeof value === 'string' || typeof value === 'bigint' || Number.isSafeInteger(value) ? [value] : [];
  if (kinded.kind !== 'object') return [...kinded.value].flatMap((part) => scalarsIn(part, withFields));
  return scalarsIn(withFields ? Object.entries(kinded.value) : Object.values(kinded.value), withFields);
};

export const fitting = (shape: Shape, values: readonly unknown[]): readonly unknown[] => {
  if (shape.kind === 'bigint') return values.filter((value) => isBigint(value, BigInt(shape.min), BigInt(shape.max)));
  return values.filter((value) =>
    shape.kind === 'int'
      ? typeof value === 'number' && value >= shape.min && value <= shape.max
      : shape.kind === 'text' && typeof value === 'string' && value.length <= shape.lengthMax,
  );
};

type BigintShape = Extract<Shape, { readonly kind: 'bigint' }>;

/** The bigint of `shape` that is nearest to `value`. */
export const clamped = ({ min, max }: BigintShape, value: bigint): bigint => {
  if (value < BigInt(min)) return BigInt(min);
  return value > BigInt(max) ? BigInt(max) : value;
};

/** Larger bounds are left out, because sums of them would overflow in any service. */
const edgeMax = 1_000_000;
const recentMax = 4;

export class ArgumentSource {
  readonly #service: Definition;
  readonly #habits = new Map<string, Habit>();
  readonly #keyCount: number;
  /** Values from the initial state, such as the names of accounts. */
  readonly #initial: readonly unknown[];
  #recent: readonly unknown[] = [];
  #nextUnique = 10;

  constructor(service: Definition, random: Random, hasUniqueValues: boolean) {
    this.#service = service;
    this.#keyCount = random.pick([1, 2, 2, 3, 5]);
    const all = [...new Set(scalarsIn(service.init, true))];
    this.#initial = random.chance(0.6) ? all.filter(() => random.chance(8 / all.length)) : [];
    const isUniqueRun = hasUniqueValues && random.chance(0.75);
    for (const { args } of service.requests.values())
      for (const name of args.keys()) {
        const isValue = valueName.test(name);
        this.#habits.set(name, {
          isUnique: isUniqueRun && (isValue || random.chance(name === [...args.keys()].at(-1) ? 0.4 : 0.1)),
          refersBack: random.chance(isValue || referenceName.test(name) ? 0.9 : 0.25),
        });
      }
  }

  /** Makes the values in a result available to later requests. */
  remember(value: unknown): void {
    const values = scalarsIn(value, false).filter((one) => one !== 'ok');
    this.#recent = [...new Set([...values, ...this.#recent])].slice(0, recentMax);
  }

  /** With `mayBeUnique` false, the request refers only to known values, as one that removes an item must. */
  draw(random: Random, tag: string, mayBeUnique: boolean): Request {
    const { args, examples, isRead } = this.#service.requests.get(tag) as RequestDefinition;
    const example = examples.length > 0 && random.chance(0.5) ? random.pick(examples) : undefined;
    const all = [...this.#service.requests.values()].flatMap((request) => request.examples);
    const values = [...args].map(([name, { shape, fits }]) => {
      const habit = this.#habits.get(name) as Habit;
      const isUnique = habit.isUnique && mayBeUnique && !isRead;
      if (!isUnique && example !== undefined) return [name, example[name]];
      const given = all.map((one) => one[name]).filter((value) => value !== undefined && fits(value));
      if (!isUnique && given.length > 0 && random.chance(0.7)) return [name, random.pick(given)];
      return [name, this.#value(random, shape, { isUnique, refersBack: habit.refersBack || habit.isUnique })];
    });
    return { tag, ...Object.fromEntries(values) };
  }

  #value(random: Random, shape: Shape, habit: Habit): unknown {
    const part = (inner: Shape): unknown => this.#value(random, inner, habit);
    switch (shape.kind) {
      case 'literal':
        return random.pick(shape.values);
      case 'endPoint':
        return `10.0.2.${random.int(1, this.#keyCount)}:9000`;
      case 'bytes':
        return new TextEncoder().encode(part({ ...shape, kind: 'text' }) as string).slice(0, shape.lengthMax);
      case 'list':
        return Array.from({ length: Math.min(shape.lengthMax, random.pick([0, 1, 2, 2, 3])) }, () => part(shape.item));
      case 'struct':
        return Object.fromEntries(Object.entries(shape.fields).map(([name, field]) => [name, part(field)]));
      case 'optional':
        return random.chance(0.3) ? undefined : part(shape.present);
      case 'float':
        return (part({ kind: 'int', min: -edgeMax, max: edgeMax }) as number) + random.pick([0, 0, 0.5, -0.25, -0.9]);
      case 'union':
        return part(random.pick(random.chance(0.4) ? shape.members.slice(0, 1) : shape.members));
      default:
        return this.#scalar(random, shape, habit);
    }
  }

  #scalar(random: Random, shape: Shape, { isUnique, refersBack }: Habit): unknown {
    const [unique] = isUnique
      ? fitting(shape, [`v${this.#nextUnique}`, this.#nextUnique, BigInt(this.#nextUnique)])
      : [];
    if (unique !== undefined) {
      this.#nextUnique++;
      this.remember(unique);
      return unique;
    }
    const [recent, initial] = [fitting(shape, this.#recent), fitting(shape, this.#initial)];
    if (refersBack && recent.length > 0 && random.chance(0.7)) return random.pick(recent);
    if (initial.length > 0 && random.chance(shape.kind === 'text' ? 0.8 : 0.2)) return random.pick(initial);
    const key = random.int(0, this.#keyCount - 1);
    if (shape.kind === 'bigint') {
      const value = random.chance(0.75) ? clamped(shape, 1n) + BigInt(key) : random.pick([0n, -1n, 5n, 10n, 100n]);
      return clamped(shape, value);
    }
    if (shape.kind !== 'int') return fitting(shape, ['abcde'[key]])[0] ?? '';
    const { min, max } = shape;
    const edges = [0, -1, 5, 10, 100, min, max].filter((edge) => Math.abs(edge) <= edgeMax);
    const small = Math.min(max, Math.max(min, 1) + key);
    return random.chance(0.75) ? small : random.pick([small, ...fitting(shape, edges)]);
  }
}
