/**
 * Collects the modules of a build that has been loaded. The hooks have seen the imports of ES modules. CommonJS is
 * searched for literal `require` calls instead, because those can run later, or depend on the environment. Whether the
 * result is enough for a stored copy is for the recording to show.
 */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { basename, extname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { loadedModule, urlOfCopy } from '../../services/modules/graph.js';
import { ownDirectory, ownPackage } from '../../services/modules/hooks.js';
import { type Build, type BuildModule, canRequire } from './build.js';
import { FileIndex, withoutBom } from './file-index.js';
import { furtherCodeOf, requiredIn } from './further-code.js';
import { mayCallImport } from './tokens.js';
import { unseenCodeOf } from './unseen-code.js';

interface Graph {
  readonly modules: readonly BuildModule[];
  /** The files that are reached, but that only Node or another loader can load. */
  readonly foreign: readonly string[];
  /** Why no copy of `modules` can run; `undefined` if one may. */
  readonly gap: string | undefined;
}

export interface Captured extends Graph, Pick<Build, 'further' | 'kept'> {
  readonly index: FileIndex;
  /** The size of all its code. */
  readonly bytes: number;
}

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
  return ['.ts', '.mts'].includes(extension) ? 'typescript' : 'module';
};

const externalOf = (specifier: string, url: string): string | undefined => {
  if (ownPackage.test(specifier)) return specifier;
  if (isBuiltin(url)) return url.replace(/^(node:)?/, 'node:');
  return url.startsWith(ownDirectory) ? url : undefined;
};

const whyForeign = (file: string): string =>
  extname(file) === '.mjs'
    ? `it loads the ES module ${file} with require`
    : `${file} is a native addon, or needs another loader`;

const settleMs = 25;
const settleRoundsMax = 20;

/** An `import()` that nobody awaits may still be loading. The build's ID must not depend on how far it has come. */
const settleImports = async (url: string): Promise<void> => {
  // This passes through the hooks, and so comes after the calls that the module has made.
  await import(url).catch(() => undefined);
  for (const [specifier, target] of [...loadedModule(url).imports]) {
    if (externalOf(specifier, target) !== undefined) continue;
    for (let i = 0; i < settleRoundsMax && loadedModule(target).format === undefined; i++) await sleep(settleMs);
    // Without a format, the name was only resolved, and importing it would run new code.
    if (loadedModule(target).format === 'module') await import(target).catch(() => undefined);
  }
};

const collect = async (entry: string, hasRun: boolean): Promise<Graph> => {
  const modules: BuildModule[] = [];
  const indexes = new Map<string, number>();
  const foreign: string[] = [];
  const add = async (url: string, path: string, format: BuildModule['format']): Promise<void> => {
    const source = withoutBom(readFileSync(path, 'utf8'));
    const isImported = format === 'module' || format === 'typescript';
    const text = withoutBom((isImported ? loadedModule(url).text : undefined) ?? source);
    const imports: Record<string, number | string> = {};
    const module = { name: basename(path), format, source, imports, path, ...(text !== source && { compiled: text }) };
    indexes.set(path, modules.push(module) - 1);
    if (isImported && hasRun && mayCallImport(text)) await settleImports(url);
    const targets = format === 'commonjs' ? requiresOf(path, source) : [...loadedModule(url).imports];
    for (const [specifier, target] of targets.toSorted(([a], [b]) => (a < b ? -1 : 1)))
      imports[specifier] = externalOf(specifier, target) ?? (await visit(target, format === 'commonjs')) ?? specifier;
  };
  const visit = async (url: string, isRequired: boolean): Promise<number | undefined> => {
    const file = url.startsWith('file:') ? fileURLToPath(url) : '';
    const format = file === '' ? undefined : formatOf(file, isRequired ? 'commonjs' : loadedModule(url).format);
    if (format === undefined) foreign.push(file || url.slice(0, 80));
    else if (!indexes.has(file)) await add(url, file, format);
    const index = indexes.get(file);
    if (index !== undefined && format === 'commonjs' && !isRequired && hasRun)
      modules[index] = { ...(modules[index] as BuildModule), exportNames: Object.keys(await import(url)) };
    return index;
  };
  const failure = await visit(entry, false).then(
    () => undefined,
    (error: unknown) => `one of its modules cannot be read (${error})`,
  );
  return { modules, foreign, gap: foreign[0] ? whyForeign(foreign[0]) : failure };
};

const withFurtherCode = (graph: Graph): Captured => {
  const { modules, foreign } = graph;
  const { kept, digests, bytes } = furtherCodeOf(modules);
  const others = unseenCodeOf(modules, foreign);
  const hasFurther = others.length > 0 || modules.some(canRequire);
  return {
    ...graph,
    kept,
    further: hasFurther ? hash('sha256', [...digests, ...others].join()) : undefined,
    index: new FileIndex(modules, kept),
    bytes: modules.reduce((sum, { source, compiled = '' }) => sum + Buffer.byteLength(source + compiled), bytes),
  };
};

/** Node never loads a module twice, so a later edit of its files must not change its build either. */
const known = new Map<string, Promise<Captured>>();

/** The code of `file`, which `importApart` has loaded as `copy`. */
export const captureApart = (file: string, copy: string): Promise<Captured> => {
  const captured = known.get(file) ?? collect(urlOfCopy(file, copy), true).then(withFurtherCode);
  known.set(file, captured);
  return captured;
};

/** The modules of `file`, which `importModule` has loaded. They lack `exportNames`. */
export const captureShared = async (file: string): Promise<Graph> => {
  const captured = await collect(urlOfCopy(file, ''), false);
  if (captured.gap === undefined) return captured;
  // A program that embeds a node may have imported some of them before the hooks existed. Node loads all imports
  // before it evaluates the first, so this shows them to the hooks without running any.
  const url = urlOfCopy(file, 'unevaluated');
  const loader = `import 'data:text/javascript,throw new Error()'; import ${JSON.stringify(url)};`;
  await import(`data:text/javascript,${encodeURIComponent(loader)}`).catch(() => undefined);
  return collect(url, false);
};
