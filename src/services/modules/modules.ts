/**
 * Loads user modules, in JavaScript or TypeScript (docs/adr/0015-modules-from-outside.md). A module can be loaded as
 * several isolated copies, each with its own imports, so that the copies share no module state. Ironkeel's own modules
 * and Node's built-in modules are shared.
 */

import { existsSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { noteReadFailure } from '../../platform/text/file.js';
import { codeUrl, isBundled } from '../../spec/bundled.js';
import { E } from '../../spec/prelude.js';
import { startHooks, urlOfCopy, withSourcePlace } from './graph.js';
import { ownDirectory } from './hooks.js';
import { loadingApart, type ModuleCache, type RequireCalls } from './late-require.js';
import { type Surroundings, watchSurroundings } from './shared-objects.js';
import { noteCodeOf, noticingSloppyFiles } from './strict-mode.js';
import { importChecked } from './twin.js';
import { SourceError } from './typescript/source-error.js';

/** A module's exports, by name. */
export type Exports = Readonly<Record<string, unknown>>;

const { cache } = createRequire(codeUrl);
const imported = new Map<string, Exports>();

/** An error in a user module. The message says what to fix, in one sentence without a final period. */
export class ModuleFault extends Error {
  override readonly name = 'ModuleFault';
}

/** Whether `name` is a Modular PlusCal spec or its cluster configuration, which can stand for a system's module. */
export const isDeployed = (name: string): boolean => /\.(tla|ya?ml)$/.test(name);

/** Whether `name` is a module path, with an optional `#export`, as opposed to a system or package name. */
export const isModulePath = (name: string): boolean =>
  name.startsWith('file:') || /^\.{0,2}\//.test(name) || /\.m?[jt]s(#|$)/.test(name) || isDeployed(name);

/** Resolves a module path relative to the directory `folder`. Returns any other name unchanged. */
export const placeFrom = (folder: string, name: string): string => {
  if (!isModulePath(name)) return name;
  return name.startsWith('file:') ? fileURLToPath(name) : resolve(folder, name);
};

/** Resolves the package `name` from the directory `folder`. Returns `undefined` if that fails. */
export const packageFile = (folder: string, name: string): string | undefined => {
  try {
    return createRequire(join(folder, 'any.js')).resolve(name);
  } catch {
    return undefined;
  }
};

/** Formats a load error as one line, with its location if that is in the user's code. */
export const whyOf = (error: unknown, entry?: string): string => {
  if (!(error instanceof Error)) return String(error);
  if (error instanceof SourceError) return error.describe(entry);
  const [line = ''] = error.message.split('\n');
  // Remove the message first, because a path in it could be mistaken for a stack frame.
  const stack = error.stack?.replace(error.message, '') ?? '';
  const [, file = '', at] = /(?:file:\/\/|\(|at )(\/[^\s()?:]+)(?:\?[^\s():]*)?:(\d+)/.exec(stack) ?? [];
  const isTheirs =
    file !== '' && !file.includes('/node_modules/') && !pathToFileURL(file).href.startsWith(ownDirectory);
  return isTheirs && !line.includes(file) ? `${line} (${file}:${at})` : line;
};

const load = async (file: string, copy = ''): Promise<E.Either<string, Exports>> => {
  const href = `${pathToFileURL(file).href}${copy && `?apart=${copy}`}`;
  if (isBundled)
    return E.left(
      `${file} cannot be loaded from a bundle: import it and pass it to connect as { api } or { system }, or mark the package ironkeel as external`,
    );
  try {
    if (href.startsWith(ownDirectory)) return E.right((await import(href)) as Exports);
    startHooks();
    const exports = (await noticingSloppyFiles(urlOfCopy(file, copy), () => importChecked(href))) as Exports;
    if (copy === '') imported.set(file, exports);
    return E.right(exports);
  } catch (error) {
    noteReadFailure(error);
    return E.left(`${file} cannot be loaded: ${whyOf(withSourcePlace(error), realpathSync(file))}`);
  }
};

/** Imports the module at the absolute path `file`. `Left` is an error message. */
export const importModule = async (file: string): Promise<E.Either<string, Exports>> => {
  if (!existsSync(file)) return E.left(`${file} does not exist`);
  const loaded = await load(file);
  if (E.isRight(loaded)) noteCodeOf(urlOfCopy(file, ''));
  return loaded;
};

/** `FILE#NAME` of an export that satisfies `is`, among the users' modules that `importModule` has loaded. */
export const findExport = (is: (value: unknown) => boolean): string | undefined => {
  for (const [file, exports] of imported)
    for (const [name, value] of Object.entries(exports)) if (is(value)) return `${file}#${name}`;
  return undefined;
};

/** The CommonJS modules of one copy, and the calls that loaded them. */
interface CommonJs {
  readonly own: ModuleCache;
  readonly calls: RequireCalls;
}

const surroundings = new Map<string, Surroundings>();
const caches = new Map<string, CommonJs>();

/** What the process had when `importApart` first loaded `file`, and what that load changed. */
export const surroundingsOf = (file: string): Surroundings => surroundings.get(realpathSync(file)) as Surroundings;

/** The CommonJS modules of the copy `copy`, which `importApart` has loaded. */
export const commonJsOf = (file: string, copy: string): CommonJs => caches.get(urlOfCopy(file, copy)) as CommonJs;

/**
 * Like `importModule`, but loads the isolated copy named `copy`. CommonJS is rejected, because outside strict mode a
 * write to a frozen object fails silently.
 */
export const importApart = async (file: string, copy: string): Promise<E.Either<string, Exports>> => {
  if (!existsSync(file)) return E.left(`${file} does not exist`);
  const isUsers = !pathToFileURL(file).href.startsWith(ownDirectory);
  const [[loaded, isCommonJs], own, calls] = await loadingApart(async (known) => {
    const watched = isUsers && !surroundings.has(realpathSync(file)) ? watchSurroundings(known) : undefined;
    const exports = await load(file, copy);
    if (watched !== undefined) surroundings.set(realpathSync(file), watched());
    return [exports, Object.hasOwn(cache, file)] as const;
  });
  // Only now, because the parser must not become one of the copy's modules.
  if (E.isRight(loaded)) noteCodeOf(urlOfCopy(file, copy));
  // Node evaluates a copy only once, so a later call adds no modules.
  if (isUsers && !caches.has(urlOfCopy(file, copy))) caches.set(urlOfCopy(file, copy), { own, calls });
  return isCommonJs && E.isRight(loaded)
    ? E.left(`${file} is a CommonJS module: write it as an ES module, with "export default"`)
    : loaded;
};
