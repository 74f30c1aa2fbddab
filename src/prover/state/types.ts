/** The type of a state is the least one that holds every value that the code stores. No annotation is read. */
import { types } from 'node:util';
import { E } from '../../spec/prelude.js';
import { refuse } from '../interpreter/paths.js';
import { excludeErrors, forAnyItem } from '../interpreter/rows.js';
import * as V from '../interpreter/values.js';
import type * as T from '../logic/terms.js';
import { relate, unitsOf } from './units.js';

/** How the code builds a key from other values. */
export interface KeyForm {
  readonly holes: readonly T.Scalar[];
  /** The key as JavaScript. */
  readonly show: (holes: readonly string[]) => string;
}

export interface DictType {
  readonly kind: V.MapKind;
  readonly item: Type;
  readonly keyUnit: object;
  readonly keyForms: Map<string, KeyForm>;
  keyType?: V.KeyType;
}

export type Alternative =
  | { readonly is: 'literal'; readonly value: V.Plain }
  | { readonly is: V.Sym['type'] }
  | { readonly is: 'object'; readonly fields: ReadonlyMap<string, Type> }
  | { readonly is: 'list'; readonly item: Type }
  | ({ readonly is: 'dict' } & DictType);

const depthMax = 12;
const literalsMax = 12;

export const signatureOf = (names: Iterable<string>): string => JSON.stringify([...names].sort());

/** Whether storing may take an object with these fields, held in the field `holder`, for the inside of a map. */
const resemblesMap = (names: readonly string[], holder: string | undefined): boolean => {
  const has = (...wanted: readonly string[]): boolean => wanted.every((name) => names.includes(name));
  return has('trie', 'count') || (holder === 'tree' && (has('owner', 'digits') || has('owner', 'keys', 'values')));
};

/**
 * Whether a node can copy `real` as bytes. `instanceof` also accepts a proxy, another typed array with that prototype,
 * a view of a detached buffer, and bytes with a getter `length` of their own, all of which can fail a request.
 */
const isBytes = (real: object): boolean =>
  types.isUint8Array(real) &&
  [Uint8Array.prototype, Buffer.prototype].includes(Object.getPrototypeOf(real)) &&
  !Object.hasOwn(real, 'length') &&
  E.isRight(E.tryCatch(() => Uint8Array.prototype.at.call(real, 0), String));

const formOf = (term: T.Term, type: T.Scalar): KeyForm => {
  const text = term.op === 'app' && type === 'string' ? term.fn.text : undefined;
  if (text === undefined) return { holes: [type], show: ([hole = '']) => hole };
  const parts = term.args.map((part, i) => formOf(part, text.takes[i] as T.Scalar));
  const show = (given: readonly string[]): string => {
    const holes = [...given];
    return text.show(parts.map((part) => part.show(holes.splice(0, part.holes.length))));
  };
  return { holes: parts.flatMap(({ holes }) => holes), show };
};

export class Type {
  readonly #literals = new Set<V.Plain>();
  readonly #scalars = new Set<V.Sym['type']>();
  /** One variant for each set of field names. */
  readonly #objects = new Map<string, ReadonlyMap<string, Type>>();
  readonly #depth: number;
  /** The name of the field that has this type, if one does. */
  readonly #holder: string | undefined;
  /** Shared with all parts of the type. */
  readonly #growth: { count: number; round: number };
  #seen: { readonly round: number; readonly alternatives: readonly Alternative[] } | undefined;
  #dict: DictType | undefined;
  #list: Type | undefined;

  constructor(outer?: Type, holder?: string) {
    this.#holder = holder;
    this.#depth = outer ? outer.#depth + 1 : 0;
    this.#growth = outer ? outer.#growth : { count: 0, round: 0 };
    if (this.#depth > depthMax) refuse(`the state is nested more than ${depthMax} levels deep`);
  }

  /** Rises whenever the type or a part of it grows. */
  get size(): number {
    return this.#growth.count;
  }

  /** Lets `alternatives` show the growth so far. */
  startRound(): void {
    this.#growth.round++;
  }

  /** They stay the same within a round, because each run of a path must take the same forks. */
  get alternatives(): readonly Alternative[] {
    const { round } = this.#growth;
    if (this.#seen?.round !== round) this.#seen = { round, alternatives: this.#currentAlternatives() };
    return this.#seen.alternatives;
  }

  #currentAlternatives(): readonly Alternative[] {
    const literals = [...this.#literals].filter((value) => typeof value !== 'string' || !this.#scalars.has('string'));
    return [
      ...literals.map((value) => ({ is: 'literal' as const, value })),
      ...[...this.#scalars].map((is) => ({ is })),
      ...[...this.#objects.values()].map((fields) => ({ is: 'object' as const, fields })),
      ...(this.#dict ? [{ is: 'dict' as const, ...this.#dict }] : []),
      ...(this.#list ? [{ is: 'list' as const, item: this.#list }] : []),
    ];
  }

  /** Grows until it holds `given`. `onNumber` gets each whole number that does not come from a state. */
  widen(given: V.Held, onNumber?: (value: V.Value) => void): void {
    if (given instanceof V.Lazy && given.type instanceof Type) {
      this.#absorb(given.type);
      return;
    }
    const value = V.force(given);
    if (value instanceof V.Obj) {
      const fields = this.#variant([...value.fields.keys()]);
      for (const [name, field] of value.fields) fields.get(name)?.widen(field, onNumber);
    } else if (value instanceof V.Dict && value.kind !== 'Map') this.#widenDict(value, onNumber);
    else if (V.isArray(value)) for (const part of [undefined, ...value.parts]) this.#items().#widenPart(part, onNumber);
    else this.#widenScalar(value, onNumber);
  }

  #widenScalar(value: V.Value, onNumber?: (value: V.Value) => void): void {
    if (Number.isNaN(value)) refuse('NaN may be stored, which fails a request after any edit of the code: store null');
    if (V.isInteger(value)) onNumber?.(value);
    // `termOf` also demands that a number was not rounded.
    if (value instanceof V.Sym && (V.isWhole(value) || value.type === 'string'))
      relate(this, ...unitsOf(V.termOf(value)));
    if (value instanceof V.Sym) this.#include(this.#scalars, value.type);
    else if (V.isInteger(value)) this.#include(this.#scalars, 'number');
    else if (typeof value === 'boolean') this.#include(this.#scalars, 'boolean');
    else if (
      V.isPlain(value) &&
      (this.#literals.size < literalsMax || this.#literals.has(value) || typeof value !== 'string')
    )
      this.#include(this.#literals, value);
    else if (typeof value === 'string') this.#include(this.#scalars, 'string');
    else if (V.typeOf(value) === 'fraction') this.#include(this.#scalars, 'float');
    else if (value instanceof V.Foreign && isBytes(value.real)) this.#include(this.#scalars, 'bytes');
    else refuse(`${V.describe(value)} cannot be stored`);
  }

  #widenPart(part: V.Part | undefined, onNumber?: (value: V.Value) => void): void {
    if (part === undefined) return;
    if (!V.isRows(part)) this.widen(part.value, onNumber);
    else if (part.type instanceof Type) this.#absorb(part.type);
    else
      excludeErrors(
        part,
        forAnyItem(part, (item) => this.widen(item, onNumber)),
        false,
      );
  }

  #widenDict({ kind, base, writes }: V.Dict, onNumber?: (value: V.Value) => void): void {
    const { item, keyUnit, keyForms } = this.#entries(kind, base?.keyType);
    item.#widenPart(base && { ...base, except: [] }, onNumber);
    for (const { key, value } of writes) {
      const type = V.typeOf(key) as V.KeyType;
      relate(keyUnit, ...unitsOf(V.termOf(key)));
      if (value === undefined) continue;
      const form = formOf(V.termOf(key), type);
      keyForms.set(form.show(form.holes), form);
      this.#entries(kind, type).item.widen(value, onNumber);
    }
  }

  #absorb(other: Type): void {
    if (this === other) return;
    relate(this, other);
    for (const value of other.#literals) this.#include(this.#literals, value);
    for (const scalar of other.#scalars) this.#include(this.#scalars, scalar);
    for (const fields of [...other.#objects.values()]) {
      const own = this.#variant([...fields.keys()]);
      for (const [name, field] of fields) (own.get(name) as Type).#absorb(field);
    }
    if (other.#dict) {
      const dict = this.#entries(other.#dict.kind, other.#dict.keyType);
      relate(dict.keyUnit, other.#dict.keyUnit);
      dict.item.#absorb(other.#dict.item);
    }
    if (other.#list) this.#items().#absorb(other.#list);
  }

  #grown<A>(part: A): A {
    this.#growth.count++;
    return part;
  }

  #include<A>(set: Set<A>, item: A): void {
    if (!set.has(item)) this.#grown(set.add(item));
  }

  #variant(names: readonly string[]): ReadonlyMap<string, Type> {
    if (resemblesMap(names, this.#holder))
      refuse(`an object with the fields ${names.join(', ')} resembles the inside of a map, which cannot be stored`);
    return this.#objects.getOrInsertComputed(signatureOf(names), () =>
      this.#grown(new Map(names.map((name) => [name, new Type(this, name)]))),
    );
  }

  #items(): Type {
    this.#list ??= this.#grown(new Type(this));
    return this.#list;
  }

  #entries(kind: V.MapKind, keyType: V.KeyType | undefined): DictType {
    this.#dict ??= this.#grown({ kind, item: new Type(this), keyUnit: {}, keyForms: new Map() });
    if (keyType !== undefined) this.#dict.keyType ??= this.#grown(keyType);
    if (this.#dict.kind !== kind || (keyType ?? this.#dict.keyType) !== this.#dict.keyType)
      refuse('one field holds different kinds of map, or both strings and numbers as keys');
    return this.#dict;
  }
}
