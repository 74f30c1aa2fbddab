/**
 * Bundles each page in web/ into one script and one style sheet in dist/web. Each script starts with the licenses of
 * the libraries in it, because an exported page travels without the package.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { build } from 'vite';
import { librariesIn, noticeOf } from './build-licenses.mjs';

const pages = ['viewer', 'dashboard'];

const bundle = async (page) => {
  const [{ output }] = await build({
    configFile: false,
    logLevel: 'warn',
    publicDir: false,
    oxc: { jsx: { runtime: 'automatic', importSource: 'preact', development: false } },
    build: { write: false, lib: { entry: `web/${page}/main.tsx`, name: page, formats: ['iife'], cssFileName: page } },
  });
  const script = output.find(({ type }) => type === 'chunk');
  const style = output.find(({ fileName }) => fileName.endsWith('.css'));
  // Both are placed inside elements of the page, which such a text would end.
  if (/<\/(script|style)|<!--/i.test(script.code + style.source)) throw new Error(`web/${page} cannot be inlined`);
  const libraries = librariesIn(script.moduleIds);
  writeFileSync(`dist/web/${page}.js`, `/*!\n${libraries.map(noticeOf).join('\n')}*/\n${script.code}`);
  writeFileSync(`dist/web/${page}.css`, style.source);
  return libraries;
};

rmSync('dist/web', { recursive: true, force: true });
mkdirSync('dist/web', { recursive: true });
const libraries = new Set();
for (const page of pages) for (const library of await bundle(page)) libraries.add(library);
writeFileSync('dist/web/THIRD-PARTY-LICENSES.txt', [...libraries].map(noticeOf).join('\n\n'));
