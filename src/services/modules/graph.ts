/** Registers the module hooks, and records how users' modules import each other. */
import { realpathSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { type ModuleGraph, moduleHooks, ownDirectory, type VirtualModule } from './hooks.js';
import { SourceError, syntaxErrorIn } from './typescript/source-error.js';
import { mayHideWrites } from './write-hiding.js';

let hasHooks = false;
const virtualModules = new Map<string, VirtualModule>();
const formats = new Map<string, string>();
/** What Node has compiled, after all loaders. The copies of a module share one entry. */
const texts = new Map<string, string>();
/** The texts of the ES modules that may hide a write. */
const suspects = new Map<string, string>();
const imports = new Map<string, Map<string, string>>();

/** Node compiles an ES module as soon as it has loaded, so a syntax error is in this one. */
let lastModule: { readonly url: string; readonly text: string } | undefined;
/** Node throws the same error at a later import, when other modules have loaded. */
const placed = new WeakMap<SyntaxError, SourceError>();

const withoutMark = (url: string): string => url.replace(/[?&]apart=[^&#]+/, '');

const graph: ModuleGraph = {
  virtualModules,
  onImport: (parent, specifier, url) => imports.set(parent, (imports.get(parent) ?? new Map()).set(specifier, url)),
  onLoad: (url, format, text) => {
    if (text !== undefined) lastModule = { url, text };
    if (formats.has(url)) return;
    formats.set(url, format);
    if (text === undefined) return;
    if (mayHideWrites(text)) suspects.set(url, text);
    if (withoutMark(url) !== url) texts.set(withoutMark(url), text);
  },
};

/** Registers the hooks, unless that has been done. */
export const startHooks = (): void => {
  if (!hasHooks) registerHooks(moduleHooks(graph));
  hasHooks = true;
};

/** Adds the file and line to a syntax error that an import has just thrown, which Node leaves out. */
export const withSourcePlace = (error: unknown): unknown => {
  const compiling = /at compileSourceTextModule .*\n.*\.moduleStrategy /;
  if (!(error instanceof SyntaxError && compiling.test(error.stack ?? '') && lastModule?.url.startsWith('file:')))
    return error;
  const { url, text } = lastModule;
  return placed.getOrInsertComputed(
    error,
    () => new SourceError(fileURLToPath(url), error.message, syntaxErrorIn(text)?.position),
  );
};

/** The module's format, and the URL of each of its imports. It has no format if it loaded without the hooks. */
export const loadedModule = (
  url: string,
): { format: string | undefined; text: string | undefined; imports: ReadonlyMap<string, string> } => ({
  format: formats.get(url),
  text: texts.get(withoutMark(url)),
  imports: imports.get(url) ?? new Map(),
});

/** A module that has been loaded. `suspect` is the text of an ES module that may hide a write. */
export interface ReachedFile {
  readonly file: string;
  readonly format: string | undefined;
  readonly suspect: string | undefined;
}

/** A module and its imports, directly or through other modules than Ironkeel's. */
export const filesReachedFrom = (url: string): readonly ReachedFile[] => {
  const reached = new Set([url]);
  for (const one of reached) for (const next of loadedModule(one).imports.values()) reached.add(next);
  return [...reached]
    .filter((one) => !one.startsWith(ownDirectory))
    .map((one) => ({
      file: one.startsWith('file:') ? fileURLToPath(one) : one,
      format: formats.get(one),
      suspect: suspects.get(one),
    }));
};

/** Makes modules that have no file importable, by their URLs. */
export const defineModules = (modules: ReadonlyMap<string, VirtualModule>): void => {
  startHooks();
  for (const [url, module] of modules) virtualModules.set(url, module);
};

/** The URL under which Node knows the copy `copy` of a file, or the shared one if that is empty. */
export const urlOfCopy = (file: string, copy: string): string =>
  `${pathToFileURL(realpathSync(file)).href}${copy && `?apart=${copy}`}`;
