/** Bundles the commands that operate a cluster, from dist into dist/bundle (docs/adr/0056-startup-bundle.md). */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';
import { bundledCommands } from '../dist/src/cli/bundle/commands.js';
import { chunkName, contentDigest } from '../dist/src/cli/bundle/manifest.js';
import { librariesIn, noticeOf } from './build-licenses.mjs';

const dist = resolve('dist');
const directory = join(dist, 'bundle');
const inDist = (path) => relative(dist, path).replaceAll(sep, '/');

/**
 * Every command, or every import of `ironkeel`, needs these. In the case of leven, `require` would not find its default
 * export. All other packages are loaded from node_modules when they are used.
 */
const bundledPackage = /^(commander|dgram-as-promised|fast-check|fp-ts|io-ts|leven|msgpackr|pure-rand|yaml)(\/|$)/;

/** The modules in `directory` that match `pattern`, relative to dist. */
const modulesIn = (directory, pattern) =>
  readdirSync(join(dist, directory), { recursive: true })
    .map((name) => inDist(join(dist, directory, name)))
    .filter((file) => pattern.test(file));

/** A node has no use for these entry points. They still work in one, like any module outside the bundle. */
const toolEntries = ['./cli', './vitest', './tla'];

const entryPoints = Object.entries(JSON.parse(readFileSync('package.json', 'utf8')).exports)
  .filter(([name, target]) => target.default !== undefined && !name.includes('*') && !toolEntries.includes(name))
  .map(([, target]) => inDist(resolve(target.default)));

const roots = [
  'src/cli/bundle/entry.js',
  ...entryPoints,
  ...modulesIn('systems', /^systems\/[^/]+\/index\.js$/),
  // These are imported by a computed name.
  ...modulesIn('src/replication/shared/applications', /\.js$/),
];

const checkingCode = /\/(checks|proof)\/|\b(simulation|exploration|induction|crashes|bench|bench-judge)\.js$/;

/** Whether only commands outside the bundle can reach an `import()` of `file`. */
const isLeftOut = (file) => {
  const command = /^src\/cli\/commands\/([\w-]+)\.js$/.exec(file)?.[1];
  if (command !== undefined) return !bundledCommands.includes(command);
  return file === 'src/cli/system-commands.js' || checkingCode.test(file);
};

const staticImport = /^(?:import|export\b.*\bfrom|import\b.*\bfrom) '([^']+)';/gm;
const dynamicImport = /(?<![.\w])import\((?:'([^']+)'\))?/g;

/** The module of dist that `specifier` means in `file`, if any. */
const targetOf = (file, specifier) => {
  if (specifier.startsWith('.')) return inDist(resolve(dist, dirname(file), specifier));
  return /^ironkeel(\/|$)/.test(specifier) ? inDist(fileURLToPath(import.meta.resolve(specifier))) : undefined;
};

/** The roots and all that they import, except for the lazy imports that are left out. */
const bundledModules = () => {
  const files = new Set(roots);
  for (const file of files) {
    const code = readFileSync(join(dist, file), 'utf8');
    const targets = (pattern) => [...code.matchAll(pattern)].flatMap(([, name = '']) => targetOf(file, name) ?? []);
    for (const target of targets(staticImport)) files.add(target);
    // A comment can name a module that does not exist.
    for (const target of targets(dynamicImport))
      if (!isLeftOut(target) && existsSync(join(dist, target))) files.add(target);
  }
  return files;
};

const modules = bundledModules();

const plugin = {
  name: 'ironkeel',
  resolveId(id, importer) {
    if (id.startsWith('.') || id.startsWith('\0') || isAbsolute(id) || /^ironkeel(\/|$)/.test(id)) return undefined;
    if (!bundledPackage.test(id)) return { id, external: true, moduleSideEffects: !id.startsWith('node:') };
    // Unused parts can be dropped only from the ES modules of these packages.
    if (/^(fp|io)-ts\/lib\//.test(id)) return this.resolve(id.replace('/lib/', '/es6/'), importer);
    if (id === 'io-ts') return resolve('node_modules/io-ts/es6/index.js');
    if (id === 'yaml') return resolve('node_modules/yaml/browser/index.js');
    // The entry for Node adds streams and a native decoder, which the codec does not use.
    return id === 'msgpackr' ? resolve('node_modules/msgpackr/index.js') : undefined;
  },
};

const modulePlugin = {
  name: 'ironkeel-modules',
  load(id) {
    if (!id.startsWith(dist + sep)) return undefined;
    const file = inDist(id);
    // Its exports would be incomplete, and an import by its URL would create a second instance.
    if (!modules.has(file)) throw new Error(`${file} is imported in a form that bundledModules does not recognize`);
    // No replacement adds a line, so the source map stays right. src/cli/bundle/chunks.ts defines `bundleRuntime`.
    const code = readFileSync(id, 'utf8')
      .replaceAll('import.meta.url', `bundleRuntime.urlOf(${JSON.stringify(file)})`)
      .replace(dynamicImport, (call) => call.replace('import(', `bundleRuntime.importFrom(${JSON.stringify(file)}, `));
    // Systems import the package's entry points, which also export the checkers. Nodes use next to none of those.
    return { code, moduleSideEffects: /^src\/(checks|tools)\//.test(file) ? false : undefined };
  },
};

const chunksOf = async (input, plugins, options) => {
  const build = await rolldown({
    input,
    plugins,
    platform: 'node',
    tsconfig: false,
    preserveEntrySignatures: 'strict',
    checks: { pluginTimings: false },
    onLog: (level, log, report) => report(level === 'warn' ? 'error' : level, log),
  });
  const { output } = await build.generate({
    dir: directory,
    format: 'cjs',
    exports: 'named',
    strict: true,
    comments: false,
    generatedCode: { symbols: false },
    sourcemap: 'hidden',
    sourcemapExcludeSources: true,
    ...options,
  });
  return output.filter(({ type }) => type === 'chunk');
};

/** An ASCII script needs no decoding, and half of the memory. */
const ascii = (code) =>
  code.replace(/[\u0080-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);

const chunkImport = /^const (require_[\w$]+) = require\("\.\/.*\);$/gm;

/**
 * Rolldown reads an import from another chunk through a getter, at every use. This copies each into a constant, which
 * V8 can inline. That is valid because no chunk is part of a cycle or exports a variable: `assertConstantExports`.
 */
const withConstantImports = (code) => {
  const used = new Map([...code.matchAll(chunkImport)].map(([, chunk]) => [chunk, new Set()]));
  return code
    .replace(/(?<![\w$])(require_[\w$]+)\.([\w$]+)/g, (use, chunk, name) =>
      used.get(chunk)?.add(name) ? `${chunk}$${name}` : use,
    )
    .replace(chunkImport, (line, chunk) =>
      [line, ...[...used.get(chunk)].map((name) => `const ${chunk}$${name} = ${chunk}.${name};`)].join(' '),
    );
};

const assertConstantExports = (chunks) => {
  const unchecked = new Map(chunks.map((chunk) => [chunk.fileName, chunk]));
  const visit = (name, path) => {
    if (path.includes(name)) throw new Error(`the chunks ${path.join(', ')} import each other; remove the cycle`);
    const chunk = unchecked.get(name);
    if (chunk === undefined) return;
    for (const imported of chunk.imports) visit(imported, [...path, name]);
    for (const [, variable] of chunk.code.matchAll(/^let ([\w$]+)/gm))
      if (chunk.exports.includes(variable)) throw new Error(`${name} exports the variable ${variable}; use const`);
    unchecked.delete(name);
  };
  for (const { fileName } of chunks) visit(fileName, []);
};

/** Joins the chunks into one script, so that one cache covers them, and their source maps into one index map. */
const joined = (chunks) => {
  const parts = ['// Includes third-party code: see THIRD-PARTY-LICENSES.txt.', '({'];
  const sections = [];
  let line = parts.length;
  for (const { fileName, code, map } of chunks) {
    const body = ascii(withConstantImports(code));
    const part = `"./${fileName}": function (exports, require, module, bundleRuntime) {\n${body}\n},`;
    const { sources = [], names = [], mappings = '' } = map ?? {};
    sections.push({ offset: { line: line + 1, column: 0 }, map: { version: 3, sources, names, mappings } });
    parts.push(part);
    line += part.split('\n').length;
  }
  return { script: [...parts, '})\n'].join('\n'), map: { version: 3, sections } };
};

rmSync(directory, { recursive: true, force: true });
// Every module is an entry, and so keeps all its exports for the modules outside the bundle.
const files = ['bundle/chunks.js', ...modules].sort();
const entries = files.flatMap((file, i) => (modules.has(file) ? [[chunkName(i), join(dist, file)]] : []));
// All chunks are in one directory, so that each has the same name in every `require`.
const entryFileNames = ({ name }) => `${name.replaceAll('/', '-')}.js`;
const chunks = await chunksOf(Object.fromEntries(entries), [plugin, modulePlugin], {
  preserveModules: true,
  entryFileNames,
});
const [launcher] = await chunksOf(join(dist, 'src/cli/bundle/launcher.js'), [plugin]);
assertConstantExports(chunks);
const { script, map } = joined(chunks);
const libraries = librariesIn(chunks.flatMap(({ moduleIds }) => moduleIds));

const write = (name, text) => writeFileSync(join(directory, name), text);
mkdirSync(directory);
write('chunks.js', script);
write('chunks.js.map', JSON.stringify(map));
write('THIRD-PARTY-LICENSES.txt', libraries.map(noticeOf).join('\n\n'));
write('manifest.json', JSON.stringify({ files, digest: contentDigest(dist, files) }));
write('launcher.cjs', launcher.code);
