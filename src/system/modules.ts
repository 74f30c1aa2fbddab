/**
 * Loads user modules, in JavaScript or TypeScript (docs/adr/0015-modules-from-outside.md). A module can be loaded as
 * several isolated copies, each with its own imports, so that the copies share no module state. Ironkeel's own modules
 * and Node's built-in modules are shared.
 */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { E } from '../spec/prelude.js';
import { inThreadHooks, ownDirectory } from './modules/hooks.js';
import { registerModuleHooks } from './modules/in-thread.js';
import { noticingSloppyFiles } from './modules/strict-mode.js';
import { importChecked } from './modules/twin.js';

/** A module's exports, by name. */
export type Exports = Readonly<Record<string, unknown>>;

const { cache } = createRequire(import.meta.url);
let isRegistered = false;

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
export const whyOf = (error: unknown): string => {
  if (!(error instanceof Error)) return String(error);
  const line = (error.message.split('\n')[0] ?? '').replace(/^Error transforming \S+: /, '');
  // Remove the message first, because a path in it could be mistaken for a stack frame.
  const stack = error.stack?.replace(error.message, '') ?? '';
  const [, file = '', at] = /(?:file:\/\/|\(|at )(\/[^\s()?:]+)(?:\?[^\s():]*)?:(\d+)/.exec(stack) ?? [];
  const isTheirs =
    file !== '' && !file.includes('/node_modules/') && !pathToFileURL(file).href.startsWith(ownDirectory);
  return isTheirs && !line.includes(file) ? `${line} (${file}:${at})` : line;
};

const load = async (href: string, path: string): Promise<E.Either<string, Exports>> => {
  if (!isRegistered && !href.startsWith(ownDirectory)) {
    registerModuleHooks(inThreadHooks, new URL('./modules/hooks.js', import.meta.url));
    isRegistered = true;
  }
  try {
    return E.right(
      (await (href.startsWith(ownDirectory)
        ? import(href)
        : noticingSloppyFiles(() => importChecked(href)))) as Exports,
    );
  } catch (error) {
    return E.left(`${path} cannot be loaded: ${whyOf(error)}`);
  }
};

/** Imports the module at the absolute path `file`. `Left` is an error message. */
export const importModule = async (file: string): Promise<E.Either<string, Exports>> =>
  existsSync(file) ? load(pathToFileURL(file).href, file) : E.left(`${file} does not exist`);

/**
 * Like `importModule`, but loads the isolated copy named `copy`. CommonJS is rejected, because outside strict mode a
 * write to a frozen object fails silently.
 */
export const importApart = async (file: string, copy: string): Promise<E.Either<string, Exports>> => {
  if (!existsSync(file)) return E.left(`${file} does not exist`);
  const known = new Set(Object.keys(cache));
  const loaded = await load(`${pathToFileURL(file).href}?apart=${copy}`, file);
  const isCommonJs = Object.hasOwn(cache, file);
  // The CommonJS cache ignores the copy's name. Evict the new entries, so that the next copy reloads them.
  for (const name of Object.keys(cache)) if (!known.has(name)) delete cache[name];
  return isCommonJs && E.isRight(loaded)
    ? E.left(`${file} is a CommonJS module: write it as an ES module, with "export default"`)
    : loaded;
};
