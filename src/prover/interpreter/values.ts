/** Symbolic JavaScript values. On one path, the type of a value and the fields of an object are always known. */
import * as T from '../logic/terms.js';
import { branch, demand, type Holder, here, refuse } from './paths.js';
import type { Place } from './sources.js';

export type Plain = undefined | null | boolean | number | string;
export type Value = Plain | Sym | Ratio | Chance | Obj | Seq | Dict | Fn | Namespace | Foreign;
/** What a variable, a field or an item holds. */
export type Held = Value | Lazy;

/** A scalar that is given by a term. A float and bytes can only be stored. A bigint is one even if it is constant. */
export class Sym {
  constructor(
    readonly type: 'number' | 'bigint' | 'string' | 'boolean' | 'float' | 'bytes',
    /** Use `termOf`, unless the result is also right for a rounded number. */
    readonly unchecked: T.Term,
    /** If the number is -0, this holds. */
    readonly minusZero: T.Term = T.FALSE,
    /** Set for the result of an operation that may have exceeded 2^53, and so may have been rounded. */
    readonly rounding?: { readonly place: Place | undefined },
  ) {}
}

/** The position of `item` in an array whose positions are otherwise left open. */
export class Position extends Sym {
  constructor(
    term: T.Term,
    /** These are replaced if the array changes. */
    readonly parts: readonly Part[],
    readonly array: Seq,
    readonly item: Held,
  ) {
    super('number', term);
  }
}

/** A quotient with a positive divisor. It can be rounded or compared with an integer, because both are exact. */
export class Ratio {
  constructor(
    readonly top: T.Term,
    readonly bottom: T.Term,
    readonly minusZero: T.Term,
  ) {}
}

/** A result of `Math.random()`, or its product with the positive integer `scale`. */
export class Chance {
  constructor(readonly scale?: T.Term) {}
}

/** Defers the forks that reading a value causes. `type` is its inferred type, if it comes from a state. */
export class Lazy {
  constructor(
    readonly force: () => Held,
    readonly type?: object,
  ) {}
}

/** The location of a part of a stored state. Storing makes a copy of each reference, so no part has two locations. */
export interface Identity {
  readonly state: object;
  readonly path: string;
  readonly keys: readonly T.Term[];
}

abstract class Container implements Holder {
  readonly born: number = here.clock;
  isFixed = false;
  isPinned = false;
  identity: Identity | undefined;
}

export class Obj extends Container {
  readonly fields: Map<string, Held>;
  constructor(fields: Iterable<readonly [string, Held]>) {
    super();
    this.fields = new Map(fields);
  }
}

/** A row that a filter has dropped. */
export const dropped: unique symbol = Symbol('dropped');

/** The positions `from <= key < to`. */
export interface Span {
  readonly from: T.Term;
  readonly to: T.Term;
}

/** The rows of a collection of any size. */
export interface Rows {
  readonly member: (key: T.Term) => T.Term;
  /** `key` must be a member. */
  readonly at: (key: T.Term) => Held | typeof dropped;
  /** Distinct keys that do not count. */
  readonly except: readonly T.Term[];
  /** Set if exactly these keys give an item. */
  readonly span?: Span | undefined;
  /** The inferred type of the items, if they are those of a state. */
  readonly type?: object | undefined;
  /** Set if the rows come from a map. */
  readonly keyType?: KeyType | undefined;
  /** The single items that `at` may give. */
  readonly singles?: readonly Held[];
}

export type Part = Rows | { readonly value: Held };

export const isRows = (part: Part): part is Rows => 'member' in part;

/** The items that exist as objects of the path, unlike rows, which are made at each reading. */
export const singlesIn = (parts: readonly Part[]): readonly Held[] =>
  parts.flatMap((part) => (isRows(part) ? (part.singles ?? []) : [part.value]));

/** An array, an iterator or a set. Unless it `isOrdered`, its items may be in any order. */
export class Seq extends Container {
  isUsed = false;
  /** The iterators of a `PersistentMap` do not inherit from `Iterator`, so they lack `map`, `every` and the others. */
  hasHelpers = true;
  /** Gives the position of an item that has none in `parts`. */
  order: ((part: T.Term, key: T.Term) => T.Term) | undefined;
  constructor(
    /** A change replaces this array, by which a loop notices it. */
    public parts: readonly Part[],
    public isOrdered = true,
    readonly kind: 'array' | 'iterator' | 'set' = 'array',
  ) {
    super();
  }
}

export type KeyType = 'string' | 'number';
export type MapKind = 'PersistentMap' | 'OrderedMap' | 'Map';

export interface Base extends Pick<Rows, 'member' | 'at' | 'type'> {
  readonly keyType: KeyType;
}

/** A `value` of `undefined` deletes the key. */
export interface Write {
  readonly key: Value;
  readonly value: Held;
}

/** A map: the rows of `base`, and writes with distinct keys. */
export class Dict extends Container {
  /** The path of the stored map from which this one was made. */
  home: string | undefined;
  constructor(
    readonly kind: MapKind,
    readonly base: Base | undefined,
    public writes: readonly Write[],
  ) {
    super();
    this.isFixed = kind !== 'Map';
  }
}

/** A function. A method is bound to its object, which JavaScript does only for a direct call. */
export class Fn {
  constructor(
    readonly call: (args: readonly Held[]) => Value,
    readonly kind: 'closure' | 'native' | 'method',
  ) {}
}

/** An object of which only some members are modeled. */
export class Namespace {
  constructor(
    readonly name: string,
    readonly members: ReadonlyMap<string, Held>,
  ) {}
}

/** A real function, or an object that is not data. */
export class Foreign {
  constructor(readonly real: object) {}
}

export type Native = (...args: Value[]) => Value;

export const force = (held: Held): Value => (held instanceof Lazy ? force(held.force()) : held);
export const native = (run: Native): Fn => new Fn((args) => run(...args.map(force)), 'native');
export const method = (run: Native): Fn => new Fn((args) => run(...args.map(force)), 'method');

export const fixed = <C extends Obj | Seq | Dict>(container: C): C => Object.assign(container, { isFixed: true });
export const array = (values: readonly Held[]): Seq => new Seq(values.map((value) => ({ value })));

export const isPlain = (value: Held): value is Plain => value === null || typeof value !== 'object';
export const isNullish = (value: Held): value is null | undefined => value === undefined || value === null;
export const isContainer = (value: Held): value is Obj | Seq | Dict => value instanceof Container;
export const isArray = (value: Held): value is Seq & { readonly kind: 'array' } =>
  value instanceof Seq && value.kind === 'array';
export const isInteger = (value: Held): boolean =>
  Number.isSafeInteger(value) || (value instanceof Sym && value.type === 'number');

export const isBigint = (value: Held): boolean => value instanceof Sym && value.type === 'bigint';
export const isWhole = (value: Held): boolean => isInteger(value) || isBigint(value);

/** Like `typeof`, but a number that the encoding cannot compute with is a `fraction`. */
export const typeOf = (value: Value): string => {
  if (isPlain(value)) return typeof value;
  if (value instanceof Sym) return { float: 'fraction', bytes: 'object' }[value.type as string] ?? value.type;
  if (value instanceof Ratio || value instanceof Chance) return 'fraction';
  if (value instanceof Foreign) return typeof value.real;
  return value instanceof Fn ? 'function' : 'object';
};

/** The kind of a value, for a message. */
export const describe = (value: Value): string => {
  if (isPlain(value) && typeof value !== 'string') return String(value);
  if (value instanceof Seq) return { array: 'an array', iterator: 'an iterator', set: 'a Set' }[value.kind];
  if (value instanceof Dict) return value.kind === 'OrderedMap' ? 'an OrderedMap' : `a ${value.kind}`;
  if (value instanceof Namespace) return value.name;
  if (value instanceof Sym && value.type === 'bytes') return 'bytes';
  if (typeOf(value) !== 'object') return `a ${typeOf(value)}`;
  return value instanceof Obj ? 'an object' : 'an object that is not plain data';
};

export const safeMax: number = Number.MAX_SAFE_INTEGER;

/** `term` must stay within 2^53. */
export const number = (term: T.Term, minusZero: T.Term = T.FALSE): number | Sym => {
  const isSigned = minusZero !== T.FALSE && T.eq(term, T.ZERO) !== T.FALSE;
  if (term.op === 'int' && !isSigned && T.isWithin(term, -safeMax, safeMax)) return Number(term.value);
  return new Sym('number', term, isSigned ? minusZero : T.FALSE);
};

export const bigint = (term: T.Term): Sym => new Sym('bigint', term);

export const string = (term: T.Term): string | Sym => (term.op === 'text' ? term.value : new Sym('string', term));

export const boolean = (term: T.Term): boolean | Sym =>
  term === T.TRUE || term === T.FALSE ? term === T.TRUE : new Sym('boolean', term);

/** The term of a whole number, a bigint, a string or a Boolean. The proof must show that a number was not rounded. */
export const termOf = (value: Value): T.Term => {
  if (value instanceof Sym && value.type !== 'float' && value.type !== 'bytes') {
    const { unchecked, rounding } = value;
    if (rounding) demand('exact', T.between(-safeMax, unchecked, safeMax), 'a number may exceed 2^53', rounding.place);
    return unchecked;
  }
  if (typeof value === 'string') return T.text(value);
  if (typeof value === 'boolean') return T.bool(value);
  if (Number.isSafeInteger(value)) return T.int(value as number);
  return refuse(`only whole numbers are supported here, not ${describe(value)}`);
};

/** `termOf` for a value that must be a whole number. `what` names it. */
export const wholeTerm = (value: Value, what: string): T.Term =>
  isInteger(value) ? termOf(value) : refuse(`${what} must be a whole number, not ${describe(value)}`);

/** If the number is -0, the result holds. */
export const minusZeroOf = (value: Value): T.Term =>
  value instanceof Sym || value instanceof Ratio ? value.minusZero : T.bool(Object.is(value, -0));

/** Implies that the whole number is not -0. */
export const isNotMinusZero = (value: Value): T.Term => T.not(T.and(minusZeroOf(value), T.eq(termOf(value), T.ZERO)));

export const truth = (value: Value): T.Term => {
  if (isPlain(value)) return T.bool(Boolean(value));
  if (value instanceof Ratio) return T.not(T.eq(value.top, T.ZERO));
  if (typeOf(value) === 'fraction') return refuse('a fraction cannot be used as a condition');
  if (!(value instanceof Sym) || value.type === 'bytes') return T.TRUE;
  if (value.type === 'boolean') return termOf(value);
  return T.not(T.eq(termOf(value), value.type === 'string' ? T.text('') : T.ZERO));
};

export const test = (value: Value): boolean => branch(truth(value));

/** Calls a callback. */
export const invoke = (fn: Value, args: readonly Held[]): Value =>
  fn instanceof Fn ? fn.call(args) : refuse(`${describe(fn)} is called`);

const heldBy = (container: Obj | Seq | Dict): readonly Held[] => {
  if (container instanceof Obj) return [...container.fields.values()];
  return container instanceof Dict ? container.writes.map(({ value }) => value) : singlesIn(container.parts);
};

/** Makes a value immutable. Its parts must have been created at `since` or later, so no variable refers to them. */
export const seal = <H extends Held>(value: H, since: number): H => {
  const parts = new Set<Held>([value]);
  for (const part of parts) {
    // Each reading of a row makes a new closure, so a change to the closure's variables would be lost.
    if (part instanceof Fn) refuse('the result of a loop over a collection of any size cannot hold a function');
    if (!isContainer(part)) continue;
    if (!part.isFixed && part.born < since)
      refuse('the result of this loop shares an object with the code around it: create the object inside the loop');
    part.isFixed = true;
    // A fixed container may still hold an object that can change.
    for (const held of heldBy(part)) parts.add(held);
  }
  return value;
};
