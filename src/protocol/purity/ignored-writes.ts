/**
 * Outside strict mode, JavaScript ignores a write to a frozen object. A library such as lodash then returns as if it
 * had changed the state. Running the code once more, on views that notice writes, reveals that.
 */

import { MapValue } from '../maps/map-value.js';
import { isPlainObject } from '../values/kind.js';
import { Copies } from './copies.js';
import { runsDiffer } from './runs-differ.js';

type Callable = (...args: unknown[]) => unknown;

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

/** Views are made on access, so their cost depends on what the code reads, and not on the size of the state. */
class Views {
  hasWrite = false;
  readonly #views = new Map<object, object>();

  readonly of = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
    const hasFields = Array.isArray(value) || isPlainObject(value);
    if (hasFields && !Object.isFrozen(value)) return value;
    const view = this.#views.get(value) ?? (hasFields ? this.#ofFrozen(value) : this.#ofContainer(value));
    this.#views.set(value, view).set(view, view);
    return view;
  };

  #ofFrozen(value: object): object {
    const refuse = (isChange: boolean, trap: typeof set): boolean => {
      this.hasWrite ||= isChange && !refusalThrows(trap);
      return !isChange;
    };
    const set = (_: object, key: string | symbol, given: unknown): boolean =>
      refuse(!Object.is(given, this.of(Reflect.get(value, key))), set);
    const deleteProperty = (_: object, key: string | symbol): boolean =>
      refuse(Object.hasOwn(value, key), deleteProperty);
    // A proxy of the frozen object itself would have to return its fields as they are.
    return new Proxy(Array.isArray(value) ? [...value] : { ...value }, {
      get: (_, key) => this.of(Reflect.get(value, key)),
      set,
      deleteProperty,
      // These throw in any mode. Code that freezes its own input is judged by a copy.
      defineProperty: () => false,
      preventExtensions: () => false,
    });
  }

  /** A map, a draft or an iterator. Values leave it as results, and as the arguments of callbacks. */
  #ofContainer(container: object): object {
    const outgoing = (value: unknown): unknown =>
      Array.isArray(value) && !Object.isFrozen(value) && !this.#views.has(value) ? value.map(outgoing) : this.of(value);
    const incoming = (arg: unknown): unknown =>
      typeof arg === 'function' ? (...values: unknown[]) => (arg as Callable)(...values.map(outgoing)) : arg;
    return new Proxy(container, {
      get: (_, key) => {
        const member: unknown = Reflect.get(container, key);
        if (typeof member !== 'function' || key === 'constructor') return member;
        return (...args: unknown[]) => {
          const result = member.apply(container, args.map(incoming));
          if (key === 'next' && !(container instanceof MapValue)) return { ...result, value: outgoing(result.value) };
          return key === 'get' ? this.of(result) : outgoing(result);
        };
      },
    });
  }
}

/** Whether `run`, which has succeeded on the frozen `args`, makes a write to them that is ignored. */
export const writesTo = <A extends readonly unknown[]>(args: A, run: (...args: A) => unknown): boolean => {
  const views = new Views();
  const clone = structuredClone;
  // It refuses a proxy, and is the usual way to make the copy that such a library needs.
  globalThis.structuredClone = (value, options) => clone(new Copies(false).of(value) as typeof value, options);
  try {
    run(...(args.map(views.of) as unknown as A));
    return views.hasWrite;
  } catch {
    if (views.hasWrite) return true;
    // The code cannot work on proxies. This copies the whole state.
    const copies = new Copies(true).of(args) as A;
    run(...copies);
    return runsDiffer(args, copies) !== undefined;
  } finally {
    globalThis.structuredClone = clone;
  }
};

let hasCommonJs = false;
let isScreening = false;

/** Notes whether a user's module imports CommonJS, which may be outside strict mode. */
export const noteCommonJs = (isImported = true): void => {
  hasCommonJs = isImported;
};

/** Whether a user's code may be outside strict mode. */
export const mayIgnoreWrites = (): boolean => hasCommonJs;

/** Runs requests that fail on an ignored write. They must not come from a log in which such requests succeeded. */
export const screeningWrites = <A>(trial: () => A): A => {
  const outer = isScreening;
  isScreening = true;
  try {
    return trial();
  } finally {
    isScreening = outer;
  }
};

/** Whether such a request is running, of code whose writes may be ignored. */
export const isScreeningWrites = (): boolean => isScreening && hasCommonJs;
