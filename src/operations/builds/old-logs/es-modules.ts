/** Makes the ES modules of a copy importable without their files. Node itself runs them, under their original paths. */
import { isBuiltin } from 'node:module';
import { pathToFileURL } from 'node:url';
import { defineModules } from '../../../services/modules/graph.js';
import type { VirtualModule } from '../../../services/modules/hooks.js';
import type { Exports } from '../../../services/modules/modules.js';
import { E } from '../../../spec/prelude.js';
import { isEsModule } from '../build.js';
import { noteCatchesIn } from '../catches.js';
import type { PlacedModule } from '../copy/commonjs.js';
import { withImportCalls } from '../tokens.js';

/** What the generated code of a copy calls. */
export interface CopyLinks {
  enter(): void;
  /** The exports of a CommonJS or JSON module of the build, or of a module of Node or Ironkeel. */
  exportsOf(target: number | string): unknown;
  /** Takes the place of `import()`, which `start` would call. */
  importing(start: () => Promise<unknown>): unknown;
}

/** Only generated code imports it. */
export const copies: Partial<CopyLinks>[] = [];

const header = `import { copies as $copies } from ${JSON.stringify(import.meta.url)};`;

const generatedUrl = (copy: number, name: string): string =>
  `file:///stored-build/${Buffer.from(name).toString('hex')}.mjs?stored=${copy}`;

/** The ES module through which others import a CommonJS or JSON module, or one of Node or Ironkeel. */
const facade = (copy: number, target: number | string, names: readonly string[]): VirtualModule => {
  const named = names
    .filter((name) => name !== 'default')
    .map((name) => JSON.stringify(name))
    .map(
      (name, i) =>
        `const _${i} = ${name === '"module.exports"' ? 'all' : `all?.[${name}]`}; export { _${i} as ${name} };`,
    );
  const hasDefault = typeof target === 'number' || isBuiltin(target);
  const source = [
    `${header} const all = $copies[${copy}].exportsOf(${JSON.stringify(target)});`,
    hasDefault ? 'export default all;' : names.includes('default') ? 'export default all.default;' : '',
    ...named,
  ].join('\n');
  return { source, isCompiled: true, imports: new Map() };
};

/** Imports the module at `url` after `links.enter()`. Node evaluates both in one go, so no other code runs between. */
const importEntered = async (copy: number, url: string, virtual: Map<string, VirtualModule>): Promise<Exports> => {
  const enter = generatedUrl(copy, 'enter');
  const main = generatedUrl(copy, 'main');
  virtual.set(enter, { source: `${header} $copies[${copy}].enter();`, isCompiled: true, imports: new Map() });
  const imports = new Map(Object.entries({ enter, entry: url }));
  virtual.set(main, { source: "import 'enter'; export * as all from 'entry';", isCompiled: true, imports });
  defineModules(virtual);
  return ((await import(main)) as { readonly all: Exports }).all;
};

/** Imports a module from its files, as Node does, but calls `enter` before any of its code runs. */
export const importAfter = (enter: () => void, url: string): Promise<Exports> =>
  importEntered(copies.push({ enter }) - 1, url, new Map());

/**
 * Imports a new instance of `modules`, whose first one is the entry. `namesOf` gives the exports of Node's and
 * Ironkeel's.
 */
export const importModules = (
  modules: readonly PlacedModule[],
  links: CopyLinks,
  namesOf: (specifier: string) => readonly string[],
): Promise<Exports> => {
  noteCatchesIn(modules);
  const copy = copies.push(links) - 1;
  const urlOf = (target: number | string): string =>
    typeof target === 'number'
      ? `${pathToFileURL(modules[target]?.path ?? '').href}?stored=${copy}`
      : generatedUrl(copy, target);
  const importer = `\n${header} function $mport(name, options) { return $copies[${copy}].importing(() => import(name, options)); }`;
  const virtual = new Map<string, VirtualModule>();
  for (const [index, module] of modules.entries()) {
    if (!isEsModule(module)) {
      virtual.set(urlOf(index), facade(copy, index, module.exportNames ?? []));
      continue;
    }
    const text = module.compiled ?? module.source;
    const guarded = E.getOrElse(() => text)(E.tryCatch(() => withImportCalls(text, '$mport'), String));
    const imports = new Map(Object.entries(module.imports).map(([name, target]) => [name, urlOf(target)]));
    const source = guarded === text ? text : guarded + importer;
    virtual.set(urlOf(index), { source, isCompiled: module.compiled !== undefined, imports });
    for (const target of Object.values(module.imports))
      if (typeof target === 'string' && !virtual.has(urlOf(target)))
        virtual.set(urlOf(target), facade(copy, target, namesOf(target)));
  }
  return importEntered(copy, urlOf(0), virtual);
};
