/** What all copies of a user's code would share: global variables, the built-in objects, and the environment. */
import { runInNewContext } from 'node:vm';

/** A property, with a description that it had or should get. It is absent if that is `undefined`. */
export type Property = readonly [owner: object, key: string | symbol, description: PropertyDescriptor | undefined];

const describe = Reflect.getOwnPropertyDescriptor;

/** Node's other global names are not enumerable, unlike one that a program has assigned. */
const ofNode =
  /^(global|(set|clear)(Immediate|Interval|Timeout)|queueMicrotask|structuredClone|atob|btoa|performance|fetch|navigator|crypto|(local|session)Storage)$/;

const enumerableNames = new Set(Object.keys(globalThis));

const builtInNames = new Set<string | symbol>([
  ...Object.getOwnPropertyNames(globalThis).filter((key) => !enumerableNames.has(key) || ofNode.test(key)),
  ...Object.getOwnPropertySymbols(globalThis).filter((key) => !describe(globalThis, key)?.enumerable),
]);

/** Node loads its other global classes when their properties are first examined, which takes longer than a start. */
const eagerOfNode = ['Buffer', 'URL', 'URLSearchParams', 'TextEncoder', 'TextDecoder', 'structuredClone', 'fetch'];

let standard: readonly string[] | undefined;

const standardNames = (): readonly string[] => {
  standard ??= [...(runInNewContext('Object.getOwnPropertyNames(globalThis)') as string[])];
  return standard;
};

/** Node adds some of its own later, for good. */
const isOfNode = (key: string | symbol): boolean =>
  typeof key === 'symbol' && /^(undici|nodejs)\./.test(key.description ?? '');

/** The global variables that programs have defined. */
export const globalVariables = (): readonly (string | symbol)[] =>
  Reflect.ownKeys(globalThis).filter((key) => !builtInNames.has(key) && !isOfNode(key));

/** Those variables as they are now. */
export const presentVariables = (): readonly Property[] =>
  globalVariables().map((key) => [globalThis, key, describe(globalThis, key)]);

/** Gives the properties their descriptions, and returns the list that undoes that. */
export const install = (properties: readonly Property[]): readonly Property[] =>
  properties
    .map(([owner, key, description]): Property => {
      const before = describe(owner, key);
      if (description === undefined) Reflect.deleteProperty(owner, key);
      else Reflect.defineProperty(owner, key, description);
      return [owner, key, before];
    })
    .reverse();

let builtIns: ReadonlyMap<object, string> | undefined;

/** The objects of the language, and Node's that are part of values, each with its name. */
const builtInObjects = (): ReadonlyMap<object, string> => {
  if (builtIns !== undefined) return builtIns;
  const found = new Map<object, string>();
  const add = (value: unknown, name: string): void => {
    if (Object(value) !== value || found.has(value as object)) return;
    found.set(value as object, name);
    add(describe(value as object, 'prototype')?.value, `${name}.prototype`);
    add(Object.getPrototypeOf(value), `the prototype of ${name}`);
  };
  for (const name of ['Object', 'Function', ...standardNames(), 'Buffer', 'URL', 'URLSearchParams'])
    if (name !== 'console' && name !== 'globalThis') add(Reflect.get(globalThis, name), name);
  for (const [name, value] of Object.entries(Object.getOwnPropertyDescriptors(Intl))) add(value.value, `Intl.${name}`);
  for (const iterable of [[], '', new Map(), new Set()])
    add(Object.getPrototypeOf(iterable[Symbol.iterator]()), 'an iterator');
  builtIns = found;
  return found;
};

/** These change only the text of stack traces. */
const isOfStacks = (owner: object, key: string | symbol): boolean =>
  owner === Error && (key === 'stackTraceLimit' || key === 'prepareStackTrace');

const descriptionsOf = (owner: object): ReadonlyMap<string | symbol, PropertyDescriptor | undefined> =>
  new Map(
    (owner === globalThis ? [...standardNames(), ...eagerOfNode] : Reflect.ownKeys(owner))
      .filter((key) => !isOfStacks(owner, key) && (owner !== globalThis || builtInNames.has(key)))
      .map((key) => [key, describe(owner, key)]),
  );

/** Returns the function that lists the built-in properties that have changed since, with their earlier descriptions. */
export const watchBuiltIns = (): (() => readonly Property[]) => {
  const before = [globalThis, ...builtInObjects().keys()].map((owner) => [owner, descriptionsOf(owner)] as const);
  return () =>
    before.flatMap(([owner, old]) => {
      const now = descriptionsOf(owner);
      return [...new Set([...old.keys(), ...now.keys()])].flatMap((key): Property[] => {
        const was = old.get(key);
        const is = now.get(key);
        // Node replaces the getter of a global class with its value at the first use.
        if (owner === globalThis && was?.get !== undefined) return [];
        const isSame =
          was && is ? Object.is(was.value, is.value) && was.get === is.get && was.set === is.set : was === is;
        return isSame ? [] : [[owner, key, was]];
      });
    });
};

export const nameOf = ([owner, key]: Property): string =>
  `${builtInObjects().get(owner) ?? 'globalThis'}.${String(key)}`;

/** The functions that a program has put on the language's objects, each as its name and its text. */
const foreignFunctions = (): readonly string[] =>
  [...builtInObjects()]
    .filter(([, name]) => !/Buffer$|^Buffer|URL|WebAssembly/.test(name))
    .flatMap(([owner]) =>
      [...descriptionsOf(owner)].flatMap(([key, description]) => {
        const value: unknown = description?.value ?? description?.get;
        const text = typeof value === 'function' ? Function.prototype.toString.call(value) : '[native code]';
        return text.includes('[native code]') ? [] : [`${nameOf([owner, key, undefined])} ${text}`];
      }),
    );

/** The process around an application's first copy. */
export interface Surroundings {
  /** The environment before the load. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The global variables that existed before. */
  readonly globals: readonly Property[];
  /** The functions that a program had added to built-in objects before. */
  readonly functions: readonly string[];
  /** The CommonJS files that were loaded before. The application gets their instances. */
  readonly sharedFiles: ReadonlySet<string>;
  /** Undoes what the application did to built-in objects. It includes global variables that cannot be removed. */
  readonly patches: readonly Property[];
}

/** Call it before an application loads, and its result afterwards. */
export const watchSurroundings = (sharedFiles: ReadonlySet<string>): (() => Surroundings) => {
  const names = globalVariables();
  const globals = presentVariables();
  const before = { env: { ...process.env }, globals, functions: foreignFunctions(), sharedFiles };
  const changes = watchBuiltIns();
  return () => {
    const fixed = globalVariables().filter((key) => !names.includes(key) && !describe(globalThis, key)?.configurable);
    return { ...before, patches: [...changes(), ...fixed.map((key): Property => [globalThis, key, undefined])] };
  };
};
