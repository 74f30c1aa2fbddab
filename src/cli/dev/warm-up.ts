/**
 * Loading Ironkeel takes most of a process's start. A spare process therefore loads it before the next save, from the
 * list of modules that its predecessor needed.
 */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { enableCompileCache, flushCompileCache, registerHooks } from 'node:module';
import { join } from 'node:path';
import { ownDirectory } from '../../services/modules/hooks.js';
import { withoutTypes } from '../../services/modules/typescript/compile.js';
import { E } from '../../spec/prelude.js';

/** The first use of the TypeScript compiler is the slowest. */
const warmCompiler = (): void => {
  const sample = `import { a, type B } from 'a';
    interface C { readonly d: B[] }
    export const e = a({ f: (g: C, { h }) => { if (g.d.length > 0) return [{ ...g }, \`\${h ?? 1}\`] as const; } });`;
  withoutTypes(sample);
};

/** Loads what the last process of this `kind` needed. Returns the function that saves the list for the next one. */
export const warmUp = async (directory: string, kind: 'node' | 'build'): Promise<() => void> => {
  enableCompileCache(join(directory, 'compiled'));
  const file = join(directory, `${kind}-modules.json`);
  const listed = E.tryCatch(() => JSON.parse(readFileSync(file, 'utf8')) as readonly string[], String);
  const modules = new Set(E.isRight(listed) ? listed.right : []);
  await Promise.all([...modules].map((url) => import(url)));
  if (modules.size > 0) warmCompiler();
  const known = modules.size;
  registerHooks({
    load: (url, context, next) => {
      if (url.startsWith(ownDirectory) && url.endsWith('.js')) modules.add(url);
      return next(url, context);
    },
  });
  return () => {
    if (modules.size === known) return;
    flushCompileCache();
    writeFileSync(`${file}.${process.pid}`, JSON.stringify([...modules]));
    renameSync(`${file}.${process.pid}`, file);
  };
};
