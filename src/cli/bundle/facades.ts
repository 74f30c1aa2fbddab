/**
 * Gives the modules that Node loads, such as a user's, the bundle's instance of each module that it holds. A second
 * instance from the plain build would have its own classes and its own state.
 */
import { registerHooks } from 'node:module';
import { runInThisContext } from 'node:vm';

/** The exports of the bundled module at `url`, or `undefined` if the bundle does not hold it. */
export type ExportsAt = (url: string) => object | undefined;

/** A declared variable is no property of the global object, whose properties the checks of users' code compare. */
const variable = 'ironkeelBundle';

/** The source of an ES module with the same exports. They are constants, as the build checks. */
const facadeOf = (url: string, exports: object): string => {
  const names = Object.keys(exports).map((name) => JSON.stringify(name));
  const fields = names.map((name, i) => `${name}: _${i}`);
  const exported = names.map((name, i) => `_${i} as ${name}`);
  return `const { ${fields} } = ${variable}.exportsAt(${JSON.stringify(url)}); export { ${exported} };`;
};

/** From now on, `import` and `require` find a facade in place of each bundled file. Call it once in a thread. */
export const serveFacades = (exportsAt: ExportsAt): void => {
  Object.assign(runInThisContext(`const ${variable} = {}; ${variable}`), { exportsAt });
  registerHooks({
    load: (url, context, next) => {
      const exports = exportsAt(url);
      if (exports === undefined) return next(url, context);
      return { format: 'module', source: facadeOf(url, exports), shortCircuit: true };
    },
  });
};
