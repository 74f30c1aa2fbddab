/** Objects that a copy of a service gets in place of Node's. */

export type Callable = (...args: unknown[]) => unknown;

/** `original`, with the members that `memberOf` gives at their first use. Writes stay in the overlay. */
export const overlay = <T extends object>(
  original: T,
  memberOf: (key: string, member: () => unknown) => unknown,
): T => {
  const own = new Map<string | symbol, unknown>();
  const get = (key: string | symbol): unknown => {
    if (own.has(key)) return own.get(key);
    if (typeof key === 'symbol' || key in Object.prototype) return Reflect.get(original, key);
    const member = memberOf(key, () => Reflect.get(original, key));
    own.set(key, member);
    return member;
  };
  return new Proxy(Object.create(Object.getPrototypeOf(original)), {
    get: (target, key) => (Object.hasOwn(target, key) ? target[key] : get(key)),
    has: (target, key) => key in target || key in original || own.get(key) !== undefined,
    set: (target, key, value) => (Object.hasOwn(target, key) ? Reflect.set(target, key, value) : !!own.set(key, value)),
    ownKeys: (target) => [...new Set([...Object.keys(original), ...Reflect.ownKeys(target)])],
    getOwnPropertyDescriptor: (target, key) =>
      Reflect.getOwnPropertyDescriptor(target, key) ??
      (Object.hasOwn(original, key) ? { get: () => get(key), enumerable: true, configurable: true } : undefined),
  });
};

/**
 * Stands for a socket, a request or a promise that never does anything. `onValue` is called if it is used as a value.
 */
export const inert = (onValue: () => never): object => {
  const stub: object = new Proxy(Object.bind(undefined), {
    apply: () => stub,
    construct: () => stub,
    set: () => true,
    get: (_, key) => (typeof key === 'string' ? stub : key === Symbol.toPrimitive ? onValue : undefined),
  });
  return stub;
};

/** A timer that never fires. */
export const idleTimer = (): object => {
  const timer = { ref: () => timer, unref: () => timer, refresh: () => timer, close: () => timer, hasRef: () => false };
  return timer;
};

export const timerNames = ['setTimeout', 'setInterval', 'setImmediate'] as const;
