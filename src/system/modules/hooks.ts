/**
 * Node customization hooks for user modules. They load TypeScript directly, resolve `ironkeel` to the running package,
 * and propagate an isolated copy's URL mark to its imports. The same rules exist as asynchronous hooks (`resolve`,
 * `load`) and as synchronous ones (`inThreadHooks`).
 */
import {
  createRequire,
  type LoadFnOutput,
  type LoadHook,
  type ResolveFnOutput,
  type ResolveHook,
  type ResolveHookContext,
} from 'node:module';
import { fileURLToPath } from 'node:url';
import type { InThreadHooks } from './in-thread.js';

const mark = /[?&](apart=[^&#]+)/;
const typescript = /\.m?ts(?=$|[?#])/;

/** Always resolves to the running package. The user may have none installed, or another with distinct classes. */
const ownPackage = /^ironkeel(\/|$)/;

/** The root of Ironkeel's own modules. They do not inherit a copy's mark, so all copies share their classes. */
export const ownDirectory = new URL('../../../', import.meta.url).href;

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

let sucrase: typeof import('sucrase') | undefined;

/** Strips types and preserves line numbers. */
const withoutTypes = (url: string, loaded: LoadFnOutput): LoadFnOutput => {
  sucrase ??= createRequire(import.meta.url)('sucrase') as typeof import('sucrase');
  const { code } = sucrase.transform(String(loaded.source), {
    transforms: ['typescript'],
    disableESTransforms: true,
    filePath: fileURLToPath(url),
  });
  return { ...loaded, format: 'module', source: code };
};

/** The resolve hook for `module.register`. */
export const resolve: ResolveHook = async (specifier, context, next) => {
  if (ownPackage.test(specifier)) return next(specifier, { ...context, parentURL: import.meta.url });
  try {
    return marked(await next(specifier, context), context);
  } catch (error) {
    try {
      return marked(await next(sourceSpecifier(specifier, context, error), context), context);
    } catch {
      throw error;
    }
  }
};

/** The load hook for `module.register`. */
export const load: LoadHook = async (url, context, next) =>
  typescript.test(url) ? withoutTypes(url, await next(url, { ...context, format: 'module' })) : next(url, context);

/** Asynchronous hooks never see `require`, and a marked URL would mean nothing to its cache. */
const isRequire = ({ conditions }: { readonly conditions?: Iterable<string> }): boolean =>
  [...(conditions ?? [])].includes('require');

/** The hooks for `module.registerHooks`. */
export const inThreadHooks: Required<InThreadHooks> = {
  resolve: (specifier, context, next) => {
    if (isRequire(context)) return next(specifier, context);
    if (ownPackage.test(specifier)) return next(specifier, { ...context, parentURL: import.meta.url });
    try {
      return marked(next(specifier, context), context);
    } catch (error) {
      try {
        return marked(next(sourceSpecifier(specifier, context, error), context), context);
      } catch {
        throw error;
      }
    }
  },
  load: (url, context, next) =>
    typescript.test(url) && !isRequire(context)
      ? withoutTypes(url, next(url, { ...context, format: 'module' }))
      : next(url, context),
};
