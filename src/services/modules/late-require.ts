/**
 * Gives a copy of a service its own CommonJS cache for the `require` calls of its requests. With Node's cache, a locale
 * that loads on first use would register itself with a second instance of its library, and would come from files that a
 * deployment may have replaced since the start.
 */
import Module, { createRequire, isBuiltin } from 'node:module';
import { dirname, extname } from 'node:path';
import { pathToFileURL } from 'node:url';
import { codeUrl } from '../../spec/bundled.js';
import { E } from '../../spec/prelude.js';
import { ownDirectory, ownPackage } from './hooks.js';

/** The files of a build as they were when it loaded. */
export interface PinnedFiles {
  /** `null` if the module was absent, and `undefined` if that is not known. */
  locate(from: string, specifier: string): string | null | undefined;
  textOf(file: string): string | undefined;
}

/** A copy's CommonJS modules, by file. */
export type ModuleCache = Map<string, Module>;

/** The `require` calls with which a copy loaded, in order. */
export type RequireCalls = readonly (readonly [parent: Module, specifier: string])[];

/** Runs a function of a user's service. */
export type Around = <R>(call: () => R) => R;

type Loadable = Module & { load(file: string): void; _compile(text: string, file: string): void };

const { cache } = createRequire(codeUrl);
const internals = Module as unknown as {
  _nodeModulePaths(from: string): string[];
  _resolveFilename(specifier: string): string;
  _load(specifier: string, parent: Module, isMain: boolean): unknown;
};

export const notFound = (specifier: string): Error =>
  Object.assign(new Error(`Cannot find module '${specifier}'`), { code: 'MODULE_NOT_FOUND' });

const evictSince = (known: ReadonlySet<string>): ModuleCache => {
  const evicted: ModuleCache = new Map();
  for (const [file, module] of Object.entries(cache)) {
    if (known.has(file)) continue;
    if (module !== undefined) evicted.set(file, module);
    delete cache[file];
  }
  return evicted;
};

/**
 * Node also remembers which file each `require` found. If the next copy's import then puts an unloaded module into the
 * cache, as it does for `module.exports = require('./node.js')`, Node takes that for a cycle and returns `{}`. A lookup
 * that finds no module drops the entry, so this repeats each call, and stops it before it loads anything.
 */
const forgetResolutions = (calls: RequireCalls): void => {
  const resolve = internals._resolveFilename;
  const stop = new Error('only a lookup');
  internals._resolveFilename = () => {
    throw stop;
  };
  for (const [parent, specifier] of calls) E.tryCatch(() => internals._load(specifier, parent, false), String);
  internals._resolveFilename = resolve;
};

/**
 * Runs `load` while Node remembers the files of `calls`, as it did for every copy but the first up to release 0.5.0.
 * Requests failed there for lack of a library's exports, and they must fail again when their log is replayed.
 */
export const withStaleResolutions = <A>(calls: RequireCalls, load: () => Promise<A>): Promise<A> => {
  const known = new Set(Object.keys(cache));
  const prototype = Module.prototype as Loadable;
  const native = prototype.load;
  prototype.load = () => undefined;
  for (const [parent, specifier] of calls) E.tryCatch(() => internals._load(specifier, parent, false), String);
  prototype.load = native;
  evictSince(known);
  return load().finally(() => forgetResolutions(calls));
};

/**
 * Node's cache ignores a copy's name. This takes out the modules that `load` adds, so that the next copy reloads them.
 */
export const loadingApart = async <A>(
  load: (known: ReadonlySet<string>) => Promise<A>,
): Promise<readonly [A, ModuleCache, RequireCalls]> => {
  const known = new Set(Object.keys(cache));
  const calls: (readonly [Module, string])[] = [];
  const native = Module.prototype.require;
  let isLoading = true;
  function require(this: Module, specifier: string): unknown {
    if (isLoading && !isBuiltin(specifier)) calls.push([this, specifier]);
    return native.call(this, specifier);
  }
  Module.prototype.require = require;
  const loaded = await load(known).finally(() => {
    isLoading = false;
    // A library may have wrapped it meanwhile.
    if (Module.prototype.require === require) Module.prototype.require = native;
  });
  const evicted = evictSince(known);
  forgetResolutions(calls);
  return [loaded, evicted, calls];
};

const loadInto = (own: ModuleCache, file: string, parent: Module, text: string | undefined): Module => {
  const module = new Module(file, parent) as Loadable;
  own.set(file, module);
  try {
    if (text === undefined) module.load(file);
    else {
      Object.assign(module, { filename: file, paths: internals._nodeModulePaths(dirname(file)) });
      if (extname(file) === '.json') module.exports = JSON.parse(text);
      else module._compile(text, file);
      module.loaded = true;
    }
    return module;
  } catch (error) {
    own.delete(file);
    throw error;
  }
};

/**
 * During a call, `require` uses `own` and `pinned`. The copy got the files in `shared` from Node's cache, and still
 * does.
 */
export const requiringFrom = (own: ModuleCache, pinned: PinnedFiles, shared: ReadonlySet<string>): Around => {
  let native = Module.prototype.require;
  function require(this: Module, specifier: string): unknown {
    const { filename } = this;
    if (typeof specifier !== 'string' || isBuiltin(specifier) || ownPackage.test(specifier) || !filename)
      return native.call(this, specifier);
    const located = pinned.locate(filename, specifier);
    if (located === null) throw notFound(specifier);
    if (located === undefined && pathToFileURL(filename).href.startsWith(ownDirectory))
      return native.call(this, specifier);
    const file = located ?? createRequire(filename).resolve(specifier);
    const module = own.get(file);
    if (module !== undefined) return module.exports;
    if (shared.has(file) || extname(file) === '.node') return native.call(this, specifier);
    // A library may have registered a loader for any other kind of file, such as a template.
    const text = ['', '.js', '.cjs', '.json'].includes(extname(file)) ? pinned.textOf(file) : undefined;
    return loadInto(own, file, this, text).exports;
  }
  return (call) => {
    const outer = Module.prototype.require;
    if (outer !== require) native = outer;
    Module.prototype.require = require;
    try {
      return call();
    } finally {
      Module.prototype.require = native;
    }
  };
};
