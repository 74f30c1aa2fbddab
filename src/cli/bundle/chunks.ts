/** Links the chunks of the bundle. Each is one module in CommonJS form, which runs when it is first imported. */
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';
import { serveFacades } from './facades.js';
import { chunkName, type Manifest } from './manifest.js';

/** What scripts/build-bundle.mjs puts in place of `import.meta.url` and of `import()`. */
interface Runtime {
  urlOf(file: string): string;
  importFrom(file: string, specifier: string): Promise<unknown>;
}

type Chunk = (exports: object, require: (name: string) => unknown, module: object, runtime: Runtime) => void;

/** The value of the bundle's script. */
export type Chunks = Readonly<Record<string, Chunk>>;

/** The chunks of one process. */
export class LinkedChunks implements Runtime {
  readonly #chunks: Chunks;
  readonly #files: Manifest['files'];
  readonly #distUrl: string;
  readonly #requirePackage: (name: string) => unknown;
  readonly #modules = new Map<string, { readonly exports: object }>();
  #servesFacades = false;

  /** `dist` must be a real path, because Node follows symbolic links before it loads a module. */
  constructor(dist: string, chunks: Chunks, files: Manifest['files']) {
    this.#chunks = chunks;
    this.#files = files;
    this.#distUrl = pathToFileURL(`${dist}/`).href;
    this.#requirePackage = createRequire(this.#distUrl);
  }

  /** The names of the chunks that have run. */
  get loaded(): readonly string[] {
    return [...this.#modules.keys()];
  }

  /** The exports of a chunk, or of a package that is not bundled. */
  readonly require = (name: string): unknown =>
    Object.hasOwn(this.#chunks, name) ? this.#instance(name, name) : this.#requirePackage(name);

  /** The URL of a module in the plain build. Workers and data files are found from there. */
  urlOf(file: string): string {
    return this.#distUrl + file;
  }

  /** The exports of the module at `url`, if it is bundled. As with ES modules, each query has its own instance. */
  readonly exportsAt = (url: string): object | undefined => {
    if (!url.startsWith(this.#distUrl)) return undefined;
    const [file = ''] = url.slice(this.#distUrl.length).split(/[?#]/);
    const name = `./${chunkName(this.#files.indexOf(file))}.js`;
    const suffix = url.slice(this.urlOf(file).length);
    return Object.hasOwn(this.#chunks, name) ? this.#instance(name, name + suffix) : undefined;
  };

  /** Does what `import(specifier)` does in the module `file`. */
  async importFrom(file: string, specifier: string): Promise<unknown> {
    const url = specifier.startsWith('.') ? new URL(specifier, this.urlOf(file)).href : specifier;
    // Like Node, run the module only after the importer's synchronous code.
    await undefined;
    const bundled = this.exportsAt(url);
    if (bundled !== undefined) return bundled;
    // Hooks slow every later `require`, and a built-in system needs none.
    if (!this.#servesFacades) serveFacades(this.exportsAt);
    this.#servesFacades = true;
    return import(url);
  }

  #instance(name: string, instance: string): object {
    const known = this.#modules.get(instance);
    if (known !== undefined) return known.exports;
    const module = { exports: {} };
    this.#modules.set(instance, module);
    try {
      (this.#chunks[name] as Chunk).call(undefined, module.exports, this.require, module, this);
    } catch (error) {
      // A second import must fail too, instead of returning half of the exports.
      this.#modules.delete(instance);
      throw error;
    }
    return module.exports;
  }
}
