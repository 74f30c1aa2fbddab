/** Runs the CommonJS and JSON modules of a build, with a module cache of their own. */
import { basename, dirname } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { compileFunction } from 'node:vm';
import { startHooks } from '../../../services/modules/graph.js';
import { ownPackage } from '../../../services/modules/hooks.js';
import { notFound } from '../../../services/modules/late-require.js';
import { type BuildModule, isEsModule } from '../build.js';
import { withImportCalls } from '../tokens.js';

/** A module with the path under which it runs. */
export type PlacedModule = BuildModule & { readonly path: string };

export interface Linking {
  /** The exports of a module of Ironkeel or Node; `undefined` for any other specifier. */
  readonly external: (specifier: string) => unknown;
  /** The file of a module that is not among the imports of the file `from`; `null` if there is none. */
  readonly locate: (from: string, specifier: string) => string | null;
  /** The text of such a file. */
  readonly textOf: (file: string) => string;
  /** Takes the place of `import()`. */
  readonly importLater: () => unknown;
  /** Throws. It gets a clause that says what Node's loader would have done. */
  readonly unsupported: (what: string) => never;
  /** Called when the copy registers a loader for a further file extension. */
  readonly onExtension?: (extension: string) => void;
  /** Properties that hide the global variables of the same names. */
  readonly scope?: object;
  /** Compiles an ES module to CommonJS. */
  readonly compile?: (module: BuildModule) => string;
}

/** What an ES module that was compiled to CommonJS must see when it imports other `exports`. */
const namespaceOf = (exports: unknown): object =>
  new Proxy(
    { ...(exports as object), __esModule: true, default: exports },
    { get: (own, key) => Reflect.get(Object.hasOwn(own, key) ? own : Object(exports), key) },
  );

/**
 * The copy's `require.extensions`. A library may register its own kind of file, as Handlebars does, because the linker
 * refuses to load such a file. Any other use could change how Node loads the files that the linker does load.
 */
const extensionsFor = ({ unsupported, onExtension }: Linking): object => {
  const refuse = (): never => unsupported('uses require.extensions');
  const register = (_: object, key: string | symbol): boolean => {
    if (typeof key !== 'string' || !/^\.(?!([cm]?js|json|node)$)\w+$/.test(key)) return refuse();
    onExtension?.(key);
    return true;
  };
  const others = ['get', 'has', 'ownKeys', 'getOwnPropertyDescriptor', 'defineProperty', 'deleteProperty'];
  return new Proxy({}, { ...Object.fromEntries(others.map((trap) => [trap, refuse])), set: register });
};

export class CommonJsLinker {
  readonly #modules: readonly PlacedModule[];
  readonly #byPath: Map<string, PlacedModule>;
  readonly #linking: Linking;
  readonly #extensions: object;
  #cache = new Map<PlacedModule, { exports: unknown }>();

  constructor(modules: readonly PlacedModule[], linking: Linking) {
    this.#modules = modules;
    this.#byPath = new Map(modules.map((module) => [module.path, module]));
    this.#linking = linking;
    this.#extensions = extensionsFor(linking);
  }

  /** The exports of the build's module `index`. The first call runs it. */
  exportsAt(index: number): unknown {
    return this.#exportsOf(this.#modules[index] as PlacedModule);
  }

  /** From now on, `require` loads a second instance of each module. */
  forget(): void {
    this.#cache = new Map();
  }

  /** The result of `createRequire`. */
  requireFrom(place: string): unknown {
    return this.#requireIn(place.startsWith('file:') ? fileURLToPath(place) : place.replace(/\/$/, '/noop.js'));
  }

  #requireIn(file: string, from?: PlacedModule, parent?: object): (specifier: string) => unknown {
    const { external, locate, unsupported } = this.#linking;
    const importOf = (specifier: string): number | string =>
      (from && Object.hasOwn(from.imports, specifier) ? from.imports[specifier] : undefined) ?? specifier;
    const resolve = (specifier: string, options?: unknown): string => {
      if (options !== undefined) unsupported('uses require.resolve with options');
      const target = importOf(specifier);
      if (typeof target === 'number') return (this.#modules[target] as PlacedModule).path;
      if (external(target) !== undefined) return specifier;
      const found = locate(file, specifier);
      if (found === null) throw notFound(specifier);
      return found;
    };
    const require = (specifier: string): unknown => {
      const target = importOf(specifier);
      const isCompiled = from !== undefined && isEsModule(from);
      const outside = typeof target === 'string' ? external(target) : undefined;
      if (outside !== undefined) return isCompiled ? namespaceOf(outside) : outside;
      const module = this.#moduleAt(resolve(specifier));
      const exports = this.#exportsOf(module, parent);
      return isCompiled && !isEsModule(module) ? namespaceOf(exports) : exports;
    };
    Object.defineProperty(require, 'cache', { get: () => unsupported('uses require.cache') });
    return Object.assign(require, { resolve, extensions: this.#extensions });
  }

  #moduleAt(path: string): PlacedModule {
    const known = this.#byPath.get(path);
    if (known !== undefined) return known;
    if (path.endsWith('.node')) this.#linking.unsupported(`requires the native addon ${path}`);
    if (!/\.(c?js|json)$/.test(path)) this.#linking.unsupported(`requires ${path}, which is not CommonJS,`);
    const format = path.endsWith('.json') ? 'json' : 'commonjs';
    const module = { name: basename(path), path, format, source: this.#linking.textOf(path), imports: {} } as const;
    this.#byPath.set(path, module);
    return module;
  }

  #exportsOf(own: PlacedModule, parent?: object): unknown {
    const cache = this.#cache;
    if (cache.has(own)) return cache.get(own)?.exports;
    const { path: filename } = own;
    const exports: unknown = own.format === 'json' ? JSON.parse(own.source) : {};
    const module = { id: filename, path: dirname(filename), exports, filename, parent, children: [], paths: [] };
    cache.set(own, module);
    if (own.format === 'json') return exports;
    const require = this.#requireIn(filename, own, module);
    const location = isEsModule(own)
      ? { __importMeta: { url: pathToFileURL(filename).href, filename, dirname: dirname(filename) } }
      : { module: Object.assign(module, { require }), __filename: filename, __dirname: dirname(filename) };
    const given = { exports, require, ...location, $mport: this.#linking.importLater };
    try {
      this.#compiled(own, Object.keys(given)).apply(exports, Object.values(given));
    } catch (error) {
      cache.delete(own);
      throw error;
    }
    return module.exports;
  }

  #compiled(module: PlacedModule, parameters: readonly string[]): ReturnType<typeof compileFunction> {
    const { compile, scope, unsupported } = this.#linking;
    const source = isEsModule(module) ? compile?.(module) : module.source;
    const refuse = (why: unknown): never => unsupported(`requires ${module.path}, which is not CommonJS (${why}),`);
    if (source === undefined) return refuse('it is an ES module');
    try {
      const options = { filename: module.path, contextExtensions: scope ? [scope] : [] };
      return compileFunction(withImportCalls(source, '$mport'), [...parameters], options);
    } catch (error) {
      if (error instanceof RangeError) throw error;
      return refuse(error);
    }
  }
}

/** Imports the modules of Ironkeel that `modules` use, because `require` cannot wait for them. */
export const ironkeelImports = async (modules: readonly BuildModule[]): Promise<ReadonlyMap<string, object>> => {
  // Only the hooks can resolve the package's own name from here.
  startHooks();
  const loaded = new Map<string, object>();
  for (const target of new Set(modules.flatMap(({ imports }) => Object.values(imports))))
    if (typeof target === 'string' && (ownPackage.test(target) || target.startsWith('file:')))
      loaded.set(target, await import(target));
  return loaded;
};

/** The modules of a build, with paths under `place` for those that have none. */
export const placed = (modules: readonly BuildModule[], place: string): readonly PlacedModule[] =>
  modules.map((module, index) => ({ ...module, path: module.path ?? `${place}/${index}/${module.name}` }));
