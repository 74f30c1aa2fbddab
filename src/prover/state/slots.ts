/** Arbitrary values. Each scalar is an uninterpreted function of the keys of the collections around it. */
import { mapKindOf } from '../interpreter/lift.js';
import { branch, impossible } from '../interpreter/paths.js';
import * as V from '../interpreter/values.js';
import * as T from '../logic/terms.js';
import { type Alternative, type DictType, signatureOf, type Type } from './types.js';

type Keys = readonly T.Term[];
type Options = Omit<T.Unknown, 'id' | 'sort' | 'value'>;
type RealMap = ReadonlyMap<string | number, unknown>;

/** A position in a value, with the unknowns that describe it. */
export class Slot {
  /** Finds the real value at this position. */
  readonly #find: (world: T.World, keys: readonly bigint[]) => unknown;
  /** The collections around it. */
  readonly #tables: readonly T.Unknown[];
  readonly #children = new Map<string, Slot>();
  readonly #unknowns = new Map<string, T.Unknown>();

  constructor(find: (world: T.World, keys: readonly bigint[]) => unknown, tables: readonly T.Unknown[] = []) {
    this.#find = find;
    this.#tables = tables;
  }

  /** The slot of one of a world's inputs. */
  static of(input: string): Slot {
    return new Slot((world) => world.input(input));
  }

  /** `name` must determine `part`. */
  child(name: string, part: (real: unknown) => unknown = (real) => real): Slot {
    return this.#children.getOrInsertComputed(
      name,
      () => new Slot((world, keys) => part(this.#find(world, keys)), this.#tables),
    );
  }

  field(name: string): Slot {
    return this.child(`.${name}`, (real) => (real as Record<string, unknown> | undefined)?.[name]);
  }

  scalar(type: V.Sym['type'], keys: Keys, options: Options): V.Sym {
    const value = (real: unknown, world: T.World): bigint | boolean => {
      if (type === 'number') return BigInt(Number.isSafeInteger(real) ? (real as number) : 0);
      if (type === 'bigint') return typeof real === 'bigint' ? real : 0n;
      return type === 'boolean' ? real === true : world.codeOf(real);
    };
    return new V.Sym(type, T.app(this.#unknown(type, type === 'boolean' ? 'Bool' : 'Int', value, options), keys));
  }

  /** Forks into one path for each of `options`, and returns its index. `fits` finds the option of a real value. */
  fork<A>(options: readonly A[], keys: Keys, fits: (option: A, real: unknown) => boolean): number {
    if (options.length === 0) impossible();
    const indexOf = (real: unknown): bigint => BigInt(options.findIndex((option) => fits(option, real)));
    const tag = T.app(this.#unknown('tag', 'Int', indexOf, {}), keys);
    return options.findIndex((_, i) => i === options.length - 1 || branch(T.eq(tag, T.int(i))));
  }

  /** An array. `options` describe its length. */
  list(keys: Keys, itemAt: (slot: Slot, keys: Keys) => V.Held, options: Options, type?: Type): V.Seq {
    const itemsIn = (real: unknown): readonly unknown[] => (Array.isArray(real) ? real : []);
    const lengthFunction = this.#unknown('length', 'Int', (real) => BigInt(itemsIn(real).length), options);
    const length = (outer: Keys): T.Term => T.app(lengthFunction, outer);
    const fact = (member: T.Term): T.Term =>
      T.iff(member, T.inSpan(T.ZERO, member.args.at(-1) as T.Term, length(member.args.slice(0, -1))));
    const table = this.#table('list', (real) => itemsIn(real).map((_, i) => BigInt(i)), { fact, length });
    const item = this.#row('list', table, (real, index) => itemsIn(real)[Number(index)]);
    const rows: V.Rows = {
      member: (key) => T.app(table, [...keys, key]),
      at: (key) => itemAt(item, [...keys, key]),
      except: [],
      span: { from: T.ZERO, to: length(keys) },
      type,
    };
    return V.fixed(new V.Seq([rows]));
  }

  dict(keys: Keys, { kind, keyType, item, keyUnit }: DictType, unit: object): V.Dict {
    if (keyType === undefined || item.alternatives.length === 0) return new V.Dict(kind, undefined, []);
    const mapIn = (real: unknown): RealMap => (mapKindOf(real) ? (real as RealMap) : new Map());
    const codesOf = (real: unknown, world: T.World): readonly bigint[] =>
      [...mapIn(real).keys()].map((key) => (typeof key === 'string' ? world.codeOf(key) : BigInt(key)));
    const fact = (member: T.Term): T.Term =>
      keyType === 'number' ? T.implies(member, T.between(0, member.args.at(-1) as T.Term, V.safeMax)) : T.TRUE;
    const table = this.#table('dict', codesOf, { fact, unit, keyUnit });
    const row = this.#row('dict', table, (real, code, world) => {
      if (keyType === 'string') return mapIn(real).get(String(world.decode(code)));
      return code >= 0n && code <= V.safeMax ? mapIn(real).get(Number(code)) : undefined;
    });
    const member = (key: T.Term): T.Term => T.app(table, [...keys, key]);
    return new V.Dict(kind, { member, at: (key) => anyOf(item, row, [...keys, key]), keyType, type: item }, []);
  }

  #unknown(
    name: string,
    sort: T.Sort,
    value: (real: unknown, world: T.World) => bigint | boolean,
    options: Options,
  ): T.Unknown {
    return this.#unknowns.getOrInsertComputed(name, () =>
      T.declare(sort, {
        tables: this.#tables,
        value: (world, keys) => value(this.#find(world, keys), world),
        ...options,
      }),
    );
  }

  #table(name: string, codesOf: (real: unknown, world: T.World) => readonly bigint[], options: Options): T.Unknown {
    return this.#unknowns.getOrInsertComputed(name, () => {
      const keys = (world: T.World, outer: readonly bigint[]): readonly bigint[] =>
        codesOf(this.#find(world, outer), world);
      const table = T.declare('Bool', {
        ...options,
        keys,
        value: (world, args) => keys(world, args).includes(args.at(-1) as bigint),
      });
      table.tables = [...this.#tables, table];
      return table;
    });
  }

  #row(name: string, table: T.Unknown, rowOf: (real: unknown, key: bigint, world: T.World) => unknown): Slot {
    const find = (world: T.World, keys: readonly bigint[]): unknown =>
      rowOf(this.#find(world, keys), keys[this.#tables.length] as bigint, world);
    return this.#children.getOrInsertComputed(`[${name}]`, () => new Slot(find, [...this.#tables, table]));
  }
}

const isAlternative = (one: Alternative, real: unknown): boolean => {
  switch (one.is) {
    case 'literal':
      return Object.is(one.value, real);
    case 'number':
      return Number.isSafeInteger(real);
    case 'float':
      return typeof real === 'number';
    case 'bytes':
      return real instanceof Uint8Array;
    case 'list':
      return Array.isArray(real);
    case 'dict':
      return mapKindOf(real) === one.kind;
    case 'object':
      return (
        real instanceof Object &&
        Object.getPrototypeOf(real) === Object.prototype &&
        signatureOf(Object.keys(real)) === signatureOf(one.fields.keys())
      );
    default:
      return typeof real === one.is;
  }
};

/** A proof holds up to the first rounded number, and then shows that there is none. So a stored number is exact. */
const exactRange = T.rangeOf(-V.safeMax, V.safeMax);

/** An arbitrary value of `type`. */
export const anyOf = (type: Type, slot: Slot, keys: Keys = []): V.Lazy =>
  new V.Lazy(() => {
    const options = type.alternatives;
    const one = options[slot.fork(options, keys, isAlternative)] as Alternative;
    if (one.is === 'literal') return one.value;
    if (one.is === 'dict') return slot.dict(keys, one, type);
    if (one.is === 'object') {
      const variant = slot.child(signatureOf(one.fields.keys()));
      return V.fixed(
        new V.Obj([...one.fields].map(([name, field]) => [name, anyOf(field, variant.field(name), keys)])),
      );
    }
    if (one.is !== 'list')
      return slot.scalar(one.is, keys, { unit: type, ...(one.is === 'number' && { range: exactRange }) });
    if (one.item.alternatives.length === 0) return V.fixed(V.array([]));
    return slot.list(
      keys,
      (item, at) => anyOf(one.item, item, at),
      { unit: type, range: T.rangeOf(0, T.storedRowsMax) },
      one.item,
    );
  }, type);
