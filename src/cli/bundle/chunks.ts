/** Links the chunks of the bundle. Each is a CommonJS module, which runs when it is first imported. */
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';
import type { Manifest } from './manifest.js';

/** What scripts/build-bundle.mjs puts in place of `import.meta.url`, and of an `import()` that it does not follow. */
interface Runtime {
  urlOf(file: string): string;
  importUrl(url: string): Promise<unknown>;
}

type Chunk = (exports: object, require: (name: string) => unknown, module: object, runtime: Runtime) => void;

/** The value of the bundle's script. */
export type Chunks = Readonly<Record<string, Chunk>>;

/** The chunks of one process. */
export class LinkedChunks implements Runtime {
  readonly #chunks: Chunks;
  readonly #copies: Manifest['copies'];
  readonly #distUrl: string;
  readonly #requirePackage: (name: string) => unknown;
  readonly #modules = new Map<string, { readonly exports: object }>();

  constructor(dist: string, chunks: Chunks, copies: Manifest['copies']) {
    this.#chunks = chunks;
    this.#copies = copies;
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

  /** Loads a built-in application. As with ES modules, each query string has its own instance. */
  async importUrl(url: string): Promise<unknown> {
    const [file = '', query] = url.replace(this.#distUrl, '').split('?');
    const name = this.#copies[file];
    if (name === undefined || query === undefined)
      throw new Error(
        `${url} is not in the bundle that this process started from; restart it with IRONKEEL_BUNDLE=off`,
      );
    return this.#instance(name, `${name}?${query}`);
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
