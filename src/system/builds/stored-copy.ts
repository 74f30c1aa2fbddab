/** Loads a build without its original files. Node itself runs the ES modules, so that they behave as they did. */
import { pathToFileURL } from 'node:url';
import { loadWatched } from '../../protocol/purity/ambient.js';
import { E } from '../../spec/prelude.js';
import { defineModules } from '../modules/graph.js';
import type { VirtualModule } from '../modules/hooks.js';
import { type Exports, whyOf } from '../modules.js';
import type { Build, BuildModule } from './build.js';
import { ironkeelImports, isEsModule, linkCommonJs } from './commonjs.js';

/** The CommonJS modules of each copy. Only the code that `facade` generates imports it. */
export const commonJsOf: ((index: number) => unknown)[] = [];

/** The ES module through which others import a CommonJS or JSON module. */
const facade = (copy: number, index: number, { exportNames = [] }: BuildModule): string =>
  [
    `import { commonJsOf } from ${JSON.stringify(import.meta.url)};`,
    `const all = commonJsOf[${copy}](${index}); export default all;`,
    ...exportNames
      .filter((name) => name !== 'default')
      .map((name) => JSON.stringify(name))
      .map(
        (name, i) =>
          `const _${i} = ${name === '"module.exports"' ? 'all' : `all?.[${name}]`}; export { _${i} as ${name} };`,
      ),
  ].join('\n');

/** Loads a new instance of `build`, and returns its export. `place` is the path that stack traces show for it. */
export const importBuild = async ({ modules, exported }: Build, place: string): Promise<E.Either<string, unknown>> => {
  const own = await ironkeelImports(modules.filter((module) => !isEsModule(module)));
  const pathOf = (index: number): string => `${place}/${index}/${modules[index]?.name}`;
  const external = (specifier: string): unknown => own.get(specifier) ?? process.getBuiltinModule(specifier);
  const copy = commonJsOf.push(linkCommonJs(modules, { external, pathOf })) - 1;
  const urlOf = (index: number): string => `${pathToFileURL(pathOf(index)).href}?stored=${copy}`;
  const virtual = (module: BuildModule, index: number): VirtualModule => ({
    source: isEsModule(module) ? module.source : facade(copy, index, module),
    imports: new Map(
      Object.entries(module.imports).flatMap(([name, to]) => {
        if (typeof to === 'number') return [[name, urlOf(to)]];
        return to.startsWith('file:') ? [[name, to]] : [];
      }),
    ),
  });
  defineModules(new Map(modules.map((module, index) => [urlOf(index), virtual(module, index)])));
  try {
    return E.right(
      (
        await loadWatched(
          (): Promise<Exports> => import(urlOf(0)),
          () => undefined,
        )
      )[exported],
    );
  } catch (error) {
    return E.left(whyOf(error));
  }
};
