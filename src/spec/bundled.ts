/** Whether a user's bundler has joined this package into a program (docs/client-library.md). */

/** The URL of this module, or of the bundle. A CommonJS bundle of esbuild has no `import.meta.url`. */
export const codeUrl: string = import.meta.url ?? `file://${encodeURI(__filename)}`;

/** In a bundle, nothing that finds the package's other files by their paths works. */
export const isBundled = !/\/src\/spec\/bundled\.[jt]s$/.test(codeUrl);

// In an ES module bundle of esbuild, CommonJS dependencies such as yaml reach Node's modules only through this global.
if (isBundled && !('require' in globalThis))
  Reflect.set(globalThis, 'require', process.getBuiltinModule('node:module').createRequire(codeUrl));
