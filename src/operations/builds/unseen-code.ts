/**
 * Digests of code that the module hooks do not report: what CommonJS imports, and what another loader compiles. No
 * stored copy can run it. It counts for the ID, so that a node notices its edits in an open build.
 */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { extname } from 'node:path';
import { ownPackage } from '../../services/modules/hooks.js';
import { type BuildModule, isInstalled } from './build.js';
import { orUnknown } from './file-keeper.js';
import { installedAt, manifestIn, requiredIn, resolveNow } from './further-code.js';
import { mayCallImport } from './tokens.js';

const literalImport = /\b(?:from|import)\s*\(?\s*(['"])([^'"\n]+)\1/g;

const importedIn = (source: string): readonly string[] =>
  [...source.matchAll(literalImport)].map((match) => match[2] as string);

/** `foreign` are the files that `modules` reach, but that are not among them. */
export const unseenCodeOf = (modules: readonly BuildModule[], foreign: readonly string[]): readonly string[] => {
  const digests: string[] = [];
  const seen = new Set(modules.map(({ path }) => path));
  const follow = (from: string, specifiers: readonly string[]): void => {
    for (const specifier of specifiers.filter((one) => !isBuiltin(one) && !ownPackage.test(one))) {
      const name = /^(@[^/]+\/)?\w[^/]*/.exec(specifier)?.[0];
      const root = name === undefined ? undefined : installedAt(from, name);
      if (root !== undefined && isInstalled(root)) digests.push(`${name} ${manifestIn(root).version}`);
      else add(resolveNow(from, specifier) ?? resolveNow(from, specifier.replace(/js$/, 'ts')));
    }
  };
  const add = (file: string | null | undefined): void => {
    // The binaries of an addon differ between platforms.
    if (!file || seen.has(file) || extname(file) === '.node') return;
    seen.add(file);
    const text = orUnknown(() => readFileSync(file, 'latin1')) ?? file;
    digests.push(hash('sha256', text));
    follow(file, [...importedIn(text), ...requiredIn(text)]);
  };
  for (const file of foreign) add(file);
  for (const { path = '', format, source } of modules)
    if (format === 'commonjs' && (mayCallImport(source) || /^(import|export)\b/m.test(source)))
      follow(path, importedIn(source));
  return digests;
};
