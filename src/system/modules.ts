/**
 * Modules of the user's, in JavaScript or TypeScript (docs/adr/0015-modules-from-outside.md). They may be loaded more
 * than once, each time with all that they load in turn: what one copy draws or keeps, another does not know. What
 * Ironkeel itself is made of is loaded once, and so are modules of Node.
 */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { E } from '../spec/prelude.js';
import { inThreadHooks, ownFolder } from './modules/hooks.js';
import { registerModuleHooks } from './modules/in-thread.js';
import { noticingSloppyFiles } from './modules/strict-mode.js';
import { importChecked } from './modules/twin.js';

/** What a module exports, by name. */
export type Exports = Readonly<Record<string, unknown>>;

const { cache } = createRequire(import.meta.url);
let isRegistered = false;

/** What is wrong with a module of the user's: one sentence without its full stop, which says what to mend. */
export class ModuleFault extends Error {
  override readonly name = 'ModuleFault';
}

/** Whether `name` is a Modular PlusCal spec or its cluster configuration, which can stand for a system's module. */
export const isDeployed = (name: string): boolean => /\.(tla|ya?ml)$/.test(name);

/** Whether `name` is the path of a module, perhaps with `#` and the name of an export, and not a name. */
export const isModulePath = (name: string): boolean =>
  name.startsWith('file:') || /^\.{0,2}\//.test(name) || /\.m?[jt]s(#|$)/.test(name) || isDeployed(name);

/** `name` where it is no path, and else that path made absolute, as seen from `folder`. */
export const placeFrom = (folder: string, name: string): string => {
  if (!isModulePath(name)) return name;
  return name.startsWith('file:') ? fileURLToPath(name) : resolve(folder, name);
};

/** The file of the package `name`, as modules in `folder` find it; `undefined` where there is none. */
export const packageFile = (folder: string, name: string): string | undefined => {
  try {
    return createRequire(join(folder, 'any.js')).resolve(name);
  } catch {
    return undefined;
  }
};

/** Why a module cannot be loaded: one line, and the place in the user's code that the error names. */
export const whyOf = (error: unknown): string => {
  if (!(error instanceof Error)) return String(error);
  const line = (error.message.split('\n')[0] ?? '').replace(/^Error transforming \S+: /, '');
  // Without the message, which may name any file.
  const stack = error.stack?.replace(error.message, '') ?? '';
  const [, file = '', at] = /(?:file:\/\/|\(|at )(\/[^\s()?:]+)(?:\?[^\s():]*)?:(\d+)/.exec(stack) ?? [];
  const isTheirs = file !== '' && !file.includes('/node_modules/') && !pathToFileURL(file).href.startsWith(ownFolder);
  return isTheirs && !line.includes(file) ? `${line} (${file}:${at})` : line;
};

const load = async (href: string, path: string): Promise<E.Either<string, Exports>> => {
  if (!isRegistered && !href.startsWith(ownFolder)) {
    registerModuleHooks(inThreadHooks, new URL('./modules/hooks.js', import.meta.url));
    isRegistered = true;
  }
  try {
    return E.right(
      (await (href.startsWith(ownFolder) ? import(href) : noticingSloppyFiles(() => importChecked(href)))) as Exports,
    );
  } catch (error) {
    return E.left(`${path} cannot be loaded: ${whyOf(error)}`);
  }
};

/** What the module at the absolute path `file` exports. `Left`: why it cannot be loaded, in one sentence. */
export const importModule = async (file: string): Promise<E.Either<string, Exports>> =>
  existsSync(file) ? load(pathToFileURL(file).href, file) : E.left(`${file} does not exist`);

/**
 * The same in the copy `copy`. CommonJS is refused: there, writing into what is frozen fails without a word.
 */
export const importApart = async (file: string, copy: string): Promise<E.Either<string, Exports>> => {
  if (!existsSync(file)) return E.left(`${file} does not exist`);
  const known = new Set(Object.keys(cache));
  const loaded = await load(`${pathToFileURL(file).href}?apart=${copy}`, file);
  const isCommonJs = Object.hasOwn(cache, file);
  // CommonJS modules know no copies: the next one loads them anew.
  for (const name of Object.keys(cache)) if (!known.has(name)) delete cache[name];
  return isCommonJs && E.isRight(loaded)
    ? E.left(`${file} is a CommonJS module: write it as an ES module, with "export default"`)
    : loaded;
};
