/**
 * Views of a frozen state that notice writes. They are made on access, so their cost depends on what the code reads,
 * and not on the size of the state.
 */

import { equalBytes } from '../../spec/bytes.js';
import { MapValue } from '../maps/map-value.js';
import { isPlainObject } from '../values/kind.js';

type Callable = (...args: unknown[]) => unknown;
type Key = string | symbol;

/**
 * Whether a refusal by the running proxy `trap` throws in its caller, which may then catch it and use a copy. V8 hides
 * the function of a stack frame in strict mode. Without a stack trace, the answer is no.
 */
const refusalThrows = (trap: (...args: never[]) => boolean): boolean => {
  const { prepareStackTrace, stackTraceLimit } = Error;
  const trace: { stack?: readonly NodeJS.CallSite[] } = {};
  Object.assign(Error, { prepareStackTrace: (_: Error, frames: unknown) => frames, stackTraceLimit: 1 });
  try {
    Error.captureStackTrace(trace, trap);
    const caller = trace.stack?.[0];
    if (caller?.getFunction === undefined || caller.getFunction() !== undefined) return false;
    // Built-in functions have no line, and only those of Reflect return false instead of throwing.
    return caller.getLineNumber() !== null || !['set', 'deleteProperty'].includes(caller.getFunctionName() ?? '');
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  }
};

/** The traps of a view of `value`. A proxy of the frozen object itself would have to return its fields as they are. */
class NoticingTraps implements ProxyHandler<object> {
  protected readonly value: object;
  protected readonly views: Views;

  constructor(value: object, views: Views) {
    this.value = value;
    this.views = views;
  }

  get(_: object, key: Key): unknown {
    return this.views.of(Reflect.get(this.value, key));
  }

  set(target: object, key: Key, given: unknown): boolean {
    return this.#refuse(!Object.is(given, this.get(target, key)), this.set);
  }

  deleteProperty(_: object, key: Key): boolean {
    return this.#refuse(Object.hasOwn(this.value, key), this.deleteProperty);
  }

  #refuse(isChange: boolean, trap: (...args: never[]) => boolean): boolean {
    if (isChange && !(this.views.hasWrite && this.views.hasThrownWrite)) {
      if (refusalThrows(trap)) this.views.hasThrownWrite = true;
      else this.views.hasWrite = true;
    }
    return !isChange;
  }
}

/** For a target that is a shallow copy. Code that freezes such a view throws. Logs of release 0.5.0 ran on these. */
class UnfreezableTraps extends NoticingTraps {
  defineProperty(): boolean {
    return false;
  }

  preventExtensions(): boolean {
    return false;
  }
}

/**
 * For a target that starts empty. A proxy may report itself as frozen only if its target is, so the target gets its
 * fields when the code first asks about that.
 */
class FrozenTraps extends NoticingTraps {
  has(_: object, key: Key): boolean {
    return key in this.value;
  }

  ownKeys(): Key[] {
    return Reflect.ownKeys(this.value);
  }

  getOwnPropertyDescriptor(target: object, key: Key): PropertyDescriptor | undefined {
    if (Object.hasOwn(target, key)) return this.#fix(target, key);
    // A spread asks for every field, and fixing each one would double its cost.
    const own = this.#describe(key);
    if (own !== undefined) own.configurable = true;
    return own;
  }

  isExtensible(target: object): boolean {
    return !this.preventExtensions(target);
  }

  preventExtensions(target: object): boolean {
    if (Object.isExtensible(target)) for (const key of this.ownKeys()) this.#fix(target, key);
    return Reflect.preventExtensions(target);
  }

  defineProperty(target: object, key: Key, given: PropertyDescriptor): boolean {
    const isAllowed = this.#fix(target, key) !== undefined && Reflect.defineProperty(target, key, given);
    this.views.hasThrownWrite ||= !isAllowed;
    return isAllowed;
  }

  setPrototypeOf(_: object, prototype: object | null): boolean {
    return prototype === Object.getPrototypeOf(this.value);
  }

  #describe(key: Key): PropertyDescriptor | undefined {
    const own = Reflect.getOwnPropertyDescriptor(this.value, key);
    if (own !== undefined && 'value' in own) own.value = this.views.of(own.value);
    return own;
  }

  #fix(target: object, key: Key): PropertyDescriptor | undefined {
    const own = this.#describe(key);
    if (own !== undefined) Reflect.defineProperty(target, key, own);
    return own;
  }
}

/** What the code has read from a map, or from the maps, drafts and iterators that it derived from that one. */
export interface MapReads {
  readonly keys: Set<unknown>;
  /** Whether it got values without their keys. */
  isWhole: boolean;
}

const keyedMethods: ReadonlySet<Key> = new Set(['get', 'update']);
const keylessMethods: ReadonlySet<Key> = new Set(['values', 'equals', 'diffBeside', 'withValues']);

/** The views of one run. */
export class Views {
  /** Whether a write was ignored without an error. */
  hasWrite = false;
  /** Whether a write threw, which the code may have caught. */
  hasThrownWrite = false;
  /** Whether the code has assigned a property of a closed map, as `map[key] = value` does. No copy would store that. */
  hasMapWrite = false;
  /** Whether the run is a leader's. Logs before protocol version 10 must keep the verdicts that they had. */
  readonly isOnLeader: boolean;
  readonly #views = new Map<object, object>();
  readonly #reads = new Map<object, MapReads>();
  readonly #originals = new Map<unknown, object>();
  /** The originals of the copies that stand for bytes. Absent if bytes are passed on as they are. */
  readonly #bytes: Map<Uint8Array, Uint8Array> | undefined;
  readonly #areFrozen: boolean;

  /**
   * If `areFrozen`, the views are as frozen as their originals, so that a library can freeze a result that has some.
   * If `copiesBytes`, the code gets a copy of the bytes that it reaches.
   */
  constructor(areFrozen: boolean, copiesBytes = false, isOnLeader = false) {
    this.isOnLeader = isOnLeader;
    this.#areFrozen = areFrozen;
    this.#bytes = copiesBytes ? new Map() : undefined;
  }

  get hasChangedBytes(): boolean {
    return [...(this.#bytes ?? [])].some(([copy, original]) => !equalBytes(copy, original));
  }

  get hasReachedMap(): boolean {
    return this.#reads.size > 0;
  }

  /** `value` itself, unless it is a view. */
  originalOf(value: unknown): unknown {
    return this.#originals.get(value) ?? value;
  }

  /** `reads` is that of the map from which `value` is derived. */
  of(value: unknown, reads?: MapReads): unknown {
    if (typeof value !== 'object' || value === null) return value;
    const known = this.#views.get(value);
    if (known !== undefined) return known;
    if (value instanceof Uint8Array) return this.#ofBytes(value);
    const hasFields = Array.isArray(value) || isPlainObject(value);
    if (hasFields && !Object.isFrozen(value)) return value;
    const view = hasFields ? this.#ofFrozen(value) : this.#ofContainer(value, reads);
    this.#views.set(value, view).set(view, view);
    this.#originals.set(view, value);
    return view;
  }

  /** Whether the code has reached `value`. */
  hasReached(value: object): boolean {
    return this.#views.has(value);
  }

  /** Whether `value` is the view of a frozen object or array, or is one itself. */
  isFrozen(value: unknown): boolean {
    return (
      this.#areFrozen && this.#views.has(value as object) && (Array.isArray(value) || isPlainObject(value as object))
    );
  }

  readsOf(map: object): MapReads | undefined {
    return this.#reads.get(map);
  }

  #ofBytes(bytes: Uint8Array): Uint8Array {
    if (this.#bytes === undefined) return bytes;
    // A Buffer's own `slice` would share the memory.
    const copy = Uint8Array.prototype.slice.call(bytes);
    this.#bytes.set(copy, bytes);
    this.#views.set(bytes, copy).set(copy, copy);
    return copy;
  }

  #ofFrozen(value: object): object {
    const isArray = Array.isArray(value);
    return this.#areFrozen
      ? new Proxy(isArray ? [] : Object.create(Object.getPrototypeOf(value)), new FrozenTraps(value, this))
      : new Proxy(isArray ? [...value] : { ...value }, new UnfreezableTraps(value, this));
  }

  /** A map, a draft or an iterator. Values leave it as results, and as the arguments of callbacks. */
  #ofContainer(container: object, reads: MapReads = { keys: new Set(), isWhole: false }): object {
    this.#reads.set(container, reads);
    const outgoing = (value: unknown): unknown => {
      if (!Array.isArray(value) || Object.isFrozen(value) || this.#views.has(value)) return this.of(value, reads);
      // It is an entry, or a list of entries or keys.
      reads.keys.add(value[0]);
      return value.map(outgoing);
    };
    const incoming = (arg: unknown): unknown =>
      typeof arg === 'function' ? (...values: unknown[]) => (arg as Callable)(...values.map(outgoing)) : arg;
    return new Proxy(container, {
      set: (_, key, value, receiver) => {
        const isSet = Reflect.set(container, key, value, receiver);
        // Lodash finds a value's type by hiding its `Symbol.toStringTag` for a moment, if it can.
        this.hasMapWrite ||= !isSet && key !== Symbol.toStringTag;
        return isSet;
      },
      get: (_, key) => {
        const member: unknown = Reflect.get(container, key);
        if (typeof member !== 'function' || key === 'constructor') return member;
        if (key === 'withValues' && !this.isOnLeader) return member.bind(container);
        return (...args: unknown[]) => {
          if (keyedMethods.has(key)) reads.keys.add(args[0]);
          reads.isWhole ||= keylessMethods.has(key);
          const result = member.apply(container, args.map(incoming));
          if (key === 'next' && !(container instanceof MapValue)) return { ...result, value: outgoing(result.value) };
          return key === 'get' ? this.of(result) : outgoing(result);
        };
      },
    });
  }
}
