/** The `process.env` of a copy of a build. Its writes stay in it. */
import type { Inputs } from './inputs.js';

export const environmentOf = (inputs: Inputs): Record<string, string | undefined> => {
  const written = new Map<string, string | undefined>();
  const has = (key: string | symbol): key is string =>
    typeof key === 'string' && (written.has(key) ? written.get(key) !== undefined : inputs.hasVariable(key));
  const get = (key: string | symbol): unknown =>
    has(key) ? (written.get(key) ?? inputs.variable(key)) : Reflect.get(Object.prototype, key);
  const write = (key: string | symbol, value: string | undefined): boolean => {
    written.set(String(key), value);
    return true;
  };
  return new Proxy(
    {},
    {
      get: (_, key) => get(key),
      has: (_, key) => has(key),
      set: (_, key, value) => write(key, String(value)),
      defineProperty: (_, key, { value }) => write(key, String(value)),
      deleteProperty: (_, key) => write(key, undefined),
      ownKeys: () => [...new Set([...inputs.listVariables(), ...written.keys()])].filter(has),
      // With a getter, a listing of the names reads no value.
      getOwnPropertyDescriptor: (_, key) =>
        has(key) ? { get: () => get(key), enumerable: true, configurable: true } : undefined,
    },
  );
};
