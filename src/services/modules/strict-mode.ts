/**
 * Outside strict mode, JavaScript ignores a write to a frozen object. A handler in a CommonJS file could then modify
 * its frozen state, acknowledge the request, and keep nothing of it. This file examines what a user's module loads.
 */

import { existsSync, readFileSync } from 'node:fs';
import { createRequire, isBuiltin, type Module } from 'node:module';
import { extname } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isModuleNamespaceObject } from 'node:util/types';
import { stopFreezing } from '../../protocol/purity/storable.js';
import { noteUserCode, userCode } from '../../protocol/purity/user-code.js';
import { codeUrl } from '../../spec/bundled.js';
import { filesReachedFrom } from './graph.js';
import { ownDirectory, ownPackage } from './hooks.js';
import { findingsIn, hidingCommonJs, notStrict, type SourceFile } from './write-hiding.js';

const { cache } = createRequire(codeUrl);

const isCommonJs = (file: string): boolean => /\.c?js$/.test(file) && !isModuleNamespaceObject(cache[file]?.exports);

const lacksStrictMode = (file: string): boolean => !/^['"]use strict['"]/m.test(readFileSync(file, 'utf8'));

/** The CommonJS that each imported URL has loaded. The hooks do not see a `require` that `createRequire` made. */
const loadedBy = new Map<string, readonly string[]>();

/** The file that started the chain of `require` calls which loaded `module`. */
const originOf = (module: Module): string => (module.parent ? originOf(module.parent) : module.filename);

/** A user's module may be the first to need one of Ironkeel's libraries, such as its codec or its TypeScript loader. */
const isLoadedByIronkeel = (module: Module, imported: ReadonlySet<string>): boolean => {
  const origin = originOf(module) ?? '';
  if (imported.has(origin)) return false;
  return origin.includes('node_modules') || pathToFileURL(origin).href.startsWith(ownDirectory);
};

/**
 * Runs `load`, which imports `url`. If that loads a user's own file that is not in strict mode, states are compared
 * instead of frozen.
 */
export const noticingSloppyFiles = async <A>(url: string, load: () => Promise<A>): Promise<A> => {
  const known = new Set(Object.keys(cache));
  const loaded = await load();
  const imported = new Set(filesReachedFrom(url).map(({ file }) => file));
  const added = Object.entries(cache)
    .filter(([file, module]) => !known.has(file) && module !== undefined && !isLoadedByIronkeel(module, imported))
    .map(([file]) => file)
    .filter(isCommonJs);
  loadedBy.set(url, added);
  const own = added.find((file) => !file.includes('node_modules') && lacksStrictMode(file));
  if (own !== undefined) {
    stopFreezing();
    noteUserCode({ nonStrict: notStrict(own) });
  }
  return loaded;
};

/** The CommonJS `files`, and those that they turn out to require while they are examined. */
function* withRequired(files: Set<string>): Generator<SourceFile> {
  for (const file of files) {
    const covers = (specifier: string): boolean => {
      if (isBuiltin(specifier) || ownPackage.test(specifier)) return true;
      try {
        const target = createRequire(file).resolve(specifier);
        return extname(target) === '.json' || (/\.c?js$/.test(target) && files.add(target).has(target));
      } catch {
        return false;
      }
    };
    // A loader may have supplied a module that has no file.
    yield { file, format: 'commonjs', source: existsSync(file) ? readFileSync(file, 'utf8') : '', covers };
  }
}

/** Notes how the module at `url`, which has been imported, can hide a write. It may load the parser. */
export const noteCodeOf = (url: string): void => {
  const reached = filesReachedFrom(url);
  const roots = new Set(reached.filter(({ format }) => format === 'commonjs').map(({ file }) => file));
  const commonJs = hidingCommonJs(withRequired(roots));
  // The files that such CommonJS requires are unknown, and may have a `catch`.
  if (commonJs !== undefined) noteUserCode({ commonJs, catches: commonJs });
  else {
    const required = loadedBy.get(url) ?? [];
    const sloppy = required.find(lacksStrictMode);
    noteUserCode({ nonStrict: sloppy && notStrict(sloppy), indirect: hidingCommonJs(withRequired(new Set(required))) });
  }
  const modules = reached.flatMap(({ file, suspect }): SourceFile[] =>
    suspect === undefined ? [] : [{ file, format: 'module', source: suspect }],
  );
  // Such CommonJS already causes every extra run, so parsing the rest would only slow the start.
  if (commonJs === undefined) noteUserCode(findingsIn(modules, undefined));
  // Release 0.8.0 gave every TypeScript module the extra run, so its logs hold the effects of these writes too.
  if (reached.some(({ file }) => /\.m?ts$/.test(file))) noteUserCode({ nonStrict: userCode().indirect });
};
