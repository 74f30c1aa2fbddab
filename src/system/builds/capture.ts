/**
 * Collects the build of a module that has been loaded. The hooks have seen the imports of ES modules. CommonJS is
 * searched for `require` calls instead, because those can run later, or depend on the environment.
 */
import { readFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { basename, extname } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { loadedModule, urlOfCopy } from '../modules/graph.js';
import { ownDirectory, ownPackage } from '../modules/hooks.js';
import { type BuildModule, buildBytesMax } from './build.js';

export interface Captured {
  readonly modules: readonly BuildModule[];
  /** Why a copy of `modules` might not behave like the original; `undefined` if it would. */
  readonly gap: string | undefined;
}

const literalRequire = /require(?:\$\d+)?\(\s*(['"`])([^'"`$\n]+)\1\s*\)/g;
const computedRequire = /\brequire\(\s*(['"]\.[^'"\n]*['"]\s*\+|`[^`]*\$\{|path\.|__dirname)/;
const ownLocation = /\bimport\.meta\.(url|dirname|filename|resolve)|\b__(dirname|filename)\b|\brequire\.resolve\(/;

const requiredIn = (source: string): readonly string[] =>
  [...source.matchAll(literalRequire)].map((match) => match[2] as string);

const requiresOf = (file: string, source: string): readonly (readonly [string, string])[] =>
  requiredIn(source).flatMap((specifier) => {
    try {
      const target = ownPackage.test(specifier) ? specifier : createRequire(file).resolve(specifier);
      return [[specifier, target === specifier ? specifier : pathToFileURL(target).href] as const];
    } catch (error) {
      // The call is in a comment, or it is for an optional package. It fails in the copy as it does here.
      if ((error as NodeJS.ErrnoException).code === undefined) throw error;
      return [];
    }
  });

const formatOf = (file: string, loadedAs: string | undefined): BuildModule['format'] | undefined => {
  const extension = extname(file);
  if (extension === '.json') return 'json';
  if (loadedAs === 'commonjs') return ['.js', '.cjs', ''].includes(extension) ? 'commonjs' : undefined;
  if (loadedAs !== 'module') return undefined;
  if (['.ts', '.mts'].includes(extension)) return 'typescript';
  return ['.js', '.mjs'].includes(extension) ? 'module' : undefined;
};

/** Code that finds other files from its own location would not find them from a data directory. */
const gapIn = ({ format, source, imports }: BuildModule): string | undefined => {
  const uses = (name: string): boolean => Object.values(imports).includes(`node:${name}`);
  if (uses('fs') && ownLocation.test(source)) return 'reads files from its own directory';
  if (format !== 'commonjs' && !uses('module')) return undefined;
  if (computedRequire.test(source)) return 'computes the name of a module that it requires';
  return format === 'commonjs' || requiredIn(source).every(isBuiltin) ? undefined : 'loads a module with createRequire';
};

const externalOf = (specifier: string, url: string): string | undefined => {
  if (ownPackage.test(specifier)) return specifier;
  if (isBuiltin(url)) return url.replace(/^(node:)?/, 'node:');
  return url.startsWith(ownDirectory) ? url : undefined;
};

const collect = async (entry: string, hasRun: boolean): Promise<Captured> => {
  const modules: BuildModule[] = [];
  const indexes = new Map<string, number>();
  const gaps: string[] = [];
  let bytes = 0;
  const add = async (url: string, file: string, format: BuildModule['format']): Promise<void> => {
    const source = readFileSync(file, 'utf8').replace(/^\uFEFF/, '');
    const imports: Record<string, number | string> = {};
    const module = { name: basename(file), format, source, imports };
    indexes.set(file, modules.push(module) - 1);
    bytes += Buffer.byteLength(source);
    const targets = format === 'commonjs' ? requiresOf(file, source) : [...loadedModule(url).imports];
    for (const [specifier, target] of targets.toSorted(([a], [b]) => (a < b ? -1 : 1)))
      imports[specifier] = externalOf(specifier, target) ?? (await visit(target, format === 'commonjs')) ?? specifier;
    const gap = gapIn(module);
    if (gap !== undefined) gaps.push(`${file} ${gap}`);
  };
  const visit = async (url: string, isRequired: boolean): Promise<number | undefined> => {
    const file = url.startsWith('file:') ? fileURLToPath(url) : '';
    const format = file === '' ? undefined : formatOf(file, isRequired ? 'commonjs' : loadedModule(url).format);
    if (format === undefined) gaps.push(`${file || url.slice(0, 80)} is a native addon, or needs another loader`);
    else if (!indexes.has(file) && bytes <= buildBytesMax) await add(url, file, format);
    const index = indexes.get(file);
    if (index !== undefined && format === 'commonjs' && !isRequired && hasRun)
      modules[index] = { ...(modules[index] as BuildModule), exportNames: Object.keys(await import(url)) };
    return index;
  };
  await visit(entry, false).catch((error: unknown) => gaps.push(`one of its modules cannot be read (${error})`));
  if (bytes > buildBytesMax) gaps.unshift(`it has more than ${buildBytesMax / 2 ** 20} MiB of source text`);
  return { modules, gap: gaps[0] };
};

/** Node never loads a module twice, so a later edit of its files must not change its build either. */
const known = new Map<string, Promise<Captured>>();

/** The modules of `file`, which `importApart` has loaded as `copy`. */
export const captureApart = (file: string, copy: string): Promise<Captured> => {
  const captured = known.get(file) ?? collect(urlOfCopy(file, copy), true);
  known.set(file, captured);
  return captured;
};

/** The modules of `file`, which `importModule` has loaded. They lack `exportNames`. */
export const captureShared = async (file: string): Promise<Captured> => {
  const captured = await collect(urlOfCopy(file, ''), false);
  if (captured.gap === undefined) return captured;
  // A program that embeds a node may have imported some of them before the hooks existed. Node loads all imports
  // before it evaluates the first, so this shows them to the hooks without running any.
  const url = urlOfCopy(file, 'unevaluated');
  const loader = `import 'data:text/javascript,throw new Error()'; import ${JSON.stringify(url)};`;
  await import(`data:text/javascript,${encodeURIComponent(loader)}`).catch(() => undefined);
  return collect(url, false);
};
