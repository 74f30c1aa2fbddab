/** Runs the CommonJS and JSON modules of a build, with a module cache of their own. */
import { dirname } from 'node:path';
import { compileFunction } from 'node:vm';
import type { BuildModule } from './build.js';

interface Linking {
  /** The exports of a module of Ironkeel or Node. */
  readonly external: (specifier: string) => unknown;
  readonly pathOf: (index: number) => string;
  /** Properties that hide the global variables of the same names. */
  readonly scope?: object;
  /** Compiles an ES module to CommonJS. */
  readonly compile?: (module: BuildModule) => string;
}

export const isEsModule = ({ format }: BuildModule): boolean => format === 'module' || format === 'typescript';

/** What an ES module that was compiled to CommonJS must see when it imports other `exports`. */
const namespaceOf = (exports: unknown): object =>
  new Proxy(
    { ...(exports as object), __esModule: true, default: exports },
    { get: (own, key) => Reflect.get(Object.hasOwn(own, key) ? own : Object(exports), key) },
  );

/** Returns the function that gives a module's exports. It runs the module at the first call. */
export const linkCommonJs = (
  modules: readonly BuildModule[],
  { external, pathOf, scope, compile }: Linking,
): ((index: number) => unknown) => {
  const cache = new Map<number, { exports: unknown }>();
  const requireIn = (from: BuildModule) => (specifier: string) => {
    const target = Object.hasOwn(from.imports, specifier) ? from.imports[specifier] : undefined;
    const isOwn = typeof target === 'number';
    const exports = isOwn ? exportsOf(target) : external(target ?? specifier);
    if (!isOwn && exports === undefined)
      throw Object.assign(new Error(`Cannot find module '${specifier}'`), { code: 'MODULE_NOT_FOUND' });
    return !isEsModule(from) || (isOwn && isEsModule(modules[target] as BuildModule)) ? exports : namespaceOf(exports);
  };
  const exportsOf = (index: number): unknown => {
    if (cache.has(index)) return cache.get(index)?.exports;
    const [own, filename] = [modules[index] as BuildModule, pathOf(index)];
    const module = { exports: own.format === 'json' ? JSON.parse(own.source) : {}, require: requireIn(own), filename };
    cache.set(index, module);
    if (own.format === 'json') return module.exports;
    const { exports, require } = module;
    const given = {
      exports,
      require,
      ...(!isEsModule(own) && { module, __filename: filename, __dirname: dirname(filename) }),
    };
    try {
      const source = compile !== undefined && isEsModule(own) ? compile(own) : own.source;
      const run = compileFunction(source, Object.keys(given), { filename, contextExtensions: scope ? [scope] : [] });
      run.apply(exports, Object.values(given));
    } catch (error) {
      cache.delete(index);
      throw error;
    }
    return module.exports;
  };
  return exportsOf;
};

/** Imports the modules of Ironkeel that `modules` use, because `require` cannot wait for them. */
export const ironkeelImports = async (modules: readonly BuildModule[]): Promise<ReadonlyMap<string, object>> => {
  const loaded = new Map<string, object>();
  for (const target of new Set(modules.flatMap(({ imports }) => Object.values(imports))))
    if (typeof target === 'string' && !target.startsWith('node:')) loaded.set(target, await import(target));
  return loaded;
};
