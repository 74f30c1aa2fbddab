/** The TypeScript compiler API, set up so that several programs share the files that they have in common. */
import { createRequire } from 'node:module';

// `import` would scan the whole compiler for named exports first, which costs a second.
/** @type {typeof import('typescript')} */
export const ts = createRequire(import.meta.url)('typescript');

const options = {
  target: ts.ScriptTarget.ES2025,
  lib: ['lib.es2025.d.ts'],
  module: ts.ModuleKind.NodeNext,
  types: ['node'],
  strict: true,
  exactOptionalPropertyTypes: true,
  noEmit: true,
};

const libraries = new Map();

/**
 * @param {string} root the project, from which packages are resolved
 * @param {readonly string[]} files
 * @param {ReadonlyMap<string, string>} texts files that exist only in memory, by path
 */
export const programOf = (root, files, texts = new Map()) => {
  const host = ts.createCompilerHost(options);
  const { getSourceFile } = host;
  host.getCurrentDirectory = () => root;
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone;
  host.getSourceFile = (path, language) => {
    if (texts.has(path)) return ts.createSourceFile(path, texts.get(path), language);
    if (!path.includes('/node_modules/')) return getSourceFile(path, language);
    if (!libraries.has(path)) libraries.set(path, getSourceFile(path, language));
    return libraries.get(path);
  };
  return ts.createProgram(files, options, host);
};

/** Whether a node belongs to the project, rather than to a dependency or the standard library. */
export const isOwn = (node) => node !== undefined && !node.getSourceFile().fileName.includes('/node_modules/');

/** The symbol behind any number of imports and re-exports. */
export const resolved = (checker, symbol) =>
  symbol !== undefined && symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;

/** The members of a union, or the type itself. */
export const membersOf = (type) => (type.isUnion() ? type.types : type.flags & ts.TypeFlags.Never ? [] : [type]);

/** Every import or export through which a name passes on its way to its declaration. */
export const aliasChain = (checker, symbol) =>
  symbol !== undefined && symbol.flags & ts.SymbolFlags.Alias
    ? [symbol.declarations[0], ...aliasChain(checker, checker.getImmediateAliasedSymbol(symbol))]
    : [];

/** Whether an export is usable at run time. A class that passes through `export type` is not. */
export const isValue = (checker, symbol) =>
  (resolved(checker, symbol).flags & ts.SymbolFlags.Value) !== 0 &&
  !aliasChain(checker, symbol).some(ts.isTypeOnlyImportOrExportDeclaration);

/** Distinct strings in an order that does not depend on the locale. */
export const sorted = (strings) => [...new Set(strings)].sort();

/** `compute`, called at most once for each argument. */
export const memoized = (compute) => {
  const results = new Map();
  return (key) => {
    if (!results.has(key)) results.set(key, compute(key));
    return results.get(key);
  };
};
