/**
 * Node customization hooks for user modules. They load TypeScript directly, resolve `ironkeel` to the running package,
 * and propagate an isolated copy's URL mark to its imports. They also record each import for graph.ts, and serve the
 * modules of stored builds.
 */

import {
  createRequire,
  type LoadFnOutput,
  type LoadHookSync,
  type ResolveFnOutput,
  type ResolveHookContext,
  type ResolveHookSync,
} from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { codeUrl } from '../../spec/bundled.js';
import { compileTypeScript, withoutTypes } from './typescript/compile.js';

const mark = /[?&](apart=[^&#]+)/;
const typescript = /\.m?ts(?=$|[?#])/;

/** Always resolves to the running package. The user may have none installed, or another with distinct classes. */
export const ownPackage = /^ironkeel(\/|$)/;

/** The root of Ironkeel's own modules. They do not inherit a copy's mark, so all copies share their classes. */
export const ownDirectory = new URL('../../', codeUrl).href;

/** A package can import itself by name, but not from `dist/src`, which has a `package.json` of its own. */
const fromOwnPackage = (context: ResolveHookContext): ResolveHookContext => ({ ...context, parentURL: ownDirectory });

/** As TypeScript does, tries `./host.ts` if `./host.js` was not found. Throws `error` in every other case. */
const sourceSpecifier = (specifier: string, context: ResolveHookContext, error: unknown): string => {
  const isSource = typescript.test(context.parentURL ?? '') && /^\.{0,2}\/.*js$/.test(specifier);
  if (!isSource || (error as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw error;
  return specifier.replace(/js$/, 'ts');
};

/** Marks the result if the importing module is marked. */
const marked = (resolved: ResolveFnOutput, context: ResolveHookContext): ResolveFnOutput => {
  const copy = mark.exec(context.parentURL ?? '')?.[1];
  const { url } = resolved;
  if (copy === undefined || !url.startsWith('file:') || url.startsWith(ownDirectory) || mark.test(url)) return resolved;
  return { ...resolved, url: `${url}${url.includes('?') ? '&' : '?'}${copy}` };
};

/** A stored module must run as it did when it was logged, so it gets neither refusals nor corrections. */
const compiled = (url: string, loaded: LoadFnOutput, isStored: boolean): LoadFnOutput => {
  const source = String(loaded.source);
  const code = isStored ? withoutTypes(source) : compileTypeScript(source, fileURLToPath(url));
  return { ...loaded, format: 'module', source: code };
};

/** An ES module without a file. `imports` gives the URLs of the other such modules that it imports. */
export interface VirtualModule {
  readonly source: string;
  /** Whether its types are stripped already. */
  readonly isCompiled: boolean;
  readonly imports: ReadonlyMap<string, string>;
}

/** The hooks' view of the module graph. */
export interface ModuleGraph {
  readonly virtualModules: ReadonlyMap<string, VirtualModule>;
  readonly onImport: (parent: string, specifier: string, url: string) => void;
  /** `text` is the source of an ES module, without its types. */
  readonly onLoad: (url: string, format: string, text: string | undefined) => void;
}

const virtualImport = (
  { virtualModules }: ModuleGraph,
  specifier: string,
  parentURL: string,
): ResolveFnOutput | undefined => {
  const url = virtualModules.has(specifier) ? specifier : virtualModules.get(parentURL)?.imports.get(specifier);
  // The disk may hold another release by now.
  if (url === undefined && virtualModules.has(parentURL) && !specifier.startsWith(ownDirectory))
    throw Object.assign(new Error(`Cannot find module '${specifier}'`), { code: 'ERR_MODULE_NOT_FOUND' });
  return url === undefined ? undefined : { url, importAttributes: {}, shortCircuit: true };
};

const withFormat = <C>(url: string, context: C): C =>
  typescript.test(url) ? { ...context, format: 'module' } : context;

const textOf = (source: LoadFnOutput['source']): string =>
  typeof source === 'string' ? source : new TextDecoder().decode(source as Uint8Array);

const resolveFile: ResolveHookSync = (specifier, context, next) => {
  if (ownPackage.test(specifier)) return next(specifier, fromOwnPackage(context));
  try {
    return marked(next(specifier, context), context);
  } catch (error) {
    try {
      return marked(next(sourceSpecifier(specifier, context, error), context), context);
    } catch {
      throw error;
    }
  }
};

/** Node's own `require` ignores another `parentURL`. */
const resolveRequired: ResolveHookSync = (specifier, context, next) =>
  ownPackage.test(specifier) && !context.parentURL?.startsWith(ownDirectory)
    ? { url: pathToFileURL(createRequire(ownDirectory).resolve(specifier)).href, shortCircuit: true }
    : next(specifier, context);

/** The hooks neither mark nor record a `require`, because a marked URL would mean nothing to its cache. */
const isRequire = ({ conditions }: { readonly conditions?: Iterable<string> }): boolean =>
  [...(conditions ?? [])].includes('require');

/** The hooks for `module.registerHooks`. They report nothing about Ironkeel's own modules. */
export const moduleHooks = (graph: ModuleGraph): { resolve: ResolveHookSync; load: LoadHookSync } => ({
  resolve: (specifier, context, next) => {
    if (isRequire(context)) return resolveRequired(specifier, context, next);
    // `next` overwrites the fields of `context`.
    const { parentURL = '' } = context;
    const virtual = virtualImport(graph, specifier, parentURL);
    if (virtual !== undefined) return virtual;
    const resolved = resolveFile(specifier, context, next);
    if (!parentURL.startsWith(ownDirectory)) graph.onImport(parentURL, specifier, resolved.url);
    return resolved;
  },
  load: (url, context, next) => {
    if (isRequire(context)) return next(url, context);
    const virtual = graph.virtualModules.get(url);
    const loaded: LoadFnOutput =
      virtual === undefined
        ? next(url, withFormat(url, context))
        : { format: 'module', source: virtual.source, shortCircuit: true };
    const needsCompiler = typescript.test(url) && virtual?.isCompiled !== true;
    const result = needsCompiler ? compiled(url, loaded, virtual !== undefined) : loaded;
    if (!url.startsWith(ownDirectory))
      graph.onLoad(url, String(result.format), result.format === 'module' ? textOf(result.source) : undefined);
    return result;
  },
});
