/**
 * Finds the files that a module may load, without running it: a system loads most of its parts only on use. When in
 * doubt a file is included, because a worker with a different copy would otherwise pass code that it never ran.
 */
import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, extname, isAbsolute, join, resolve, sep } from 'node:path';
import { packageRoot } from '../../platform/package-root.js';

const statOf = (path: string): ReturnType<typeof statSync> => {
  try {
    return statSync(path, { throwIfNoEntry: false });
  } catch {
    // Most string literals are not paths, and the file system refuses some of them, such as those that are too long.
    return undefined;
  }
};

/** Whether `path` is a regular file. */
export const isFile = (path: string): boolean => statOf(path)?.isFile() === true;

const isDirectory = (path: string): boolean => statOf(path)?.isDirectory() === true;

const script = /\.[cm]?[jt]s$/;
const source = /\.(?:[cm]?[jt]s|json|tla|cfg)$/;

/** A lookahead, so that an apostrophe in a comment cannot swallow the start of a literal. */
const literal = /(?=(['"`])([^'"`\n]+)\1(\s*\+)?)/g;
const packageImport = /\b(?:from|import|require)\s*\(?\s*['"]((?:@[\w.-]+\/)?[\w#][\w.-]*)(?:\/[^'"]*)?['"]/g;

/** The files below `directory` whose paths start with `prefix`, without hidden files and installed packages. */
const filesBelow = (directory: string, prefix = ''): readonly string[] =>
  (isDirectory(directory) ? readdirSync(directory, { withFileTypes: true }) : [])
    .filter(({ name }) => name.startsWith(prefix) && !name.startsWith('.') && name !== 'node_modules')
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((entry) => (entry.isDirectory() ? filesBelow(join(directory, entry.name)) : [join(directory, entry.name)]))
    .filter(isFile);

/** The files that a name may mean. TypeScript sources import each other as `.js`, and `require` adds an extension. */
const filesCalled = (directory: string, name: string): readonly string[] => {
  if (isAbsolute(name) && !source.test(name)) return [];
  const path = resolve(directory, name.replace(/(?<=\.[cm]?[jt]s)[#?].*/, ''));
  const isRelative = /^\.\.?\/.*\w/.test(name);
  const endings = isRelative ? ['.js', '.ts', '.json'] : [];
  const files = [path, path.replace(/js$/, 'ts'), ...endings.map((ending) => path + ending)].filter(isFile);
  // Ironkeel's build has a digest of its own. JSON files in a directory are more often results than inputs.
  const below = isRelative && path !== join(packageRoot, 'dist') ? filesBelow(path) : [];
  return [...files, ...below.filter((file) => source.test(file) && !file.endsWith('.json'))];
};

/** The files that a computed path may mean, such as `./rules/${name}.js` or `'./rules/' + name`. */
const filesMatching = (directory: string, name: string): readonly string[] => {
  const [start = ''] = name.split(/\$\{/);
  const extension = /\}[^}]*(\.\w+)$/.exec(name)?.[1];
  const folder = start.slice(0, start.lastIndexOf('/') + 1);
  if (isAbsolute(start) || (folder === '' && extension === undefined)) return [];
  const root = resolve(directory, folder);
  const kind = extension === undefined ? source : script.test(extension) ? script : new RegExp(`\\${extension}$`);
  return filesBelow(root, start.slice(folder.length)).filter(
    (file) => kind.test(file) && (folder !== '' || dirname(file) === root),
  );
};

const namedByScript = (directory: string, text: string): readonly string[] => {
  // `join(here, 'specs', 'Spec.tla')` names one path.
  const joined = text.replace(/['"], *['"]/g, '/');
  const literals = new Map([...`${text}\n${joined}`.matchAll(literal)].map(([, , name = '', plus]) => [name, plus]));
  return [...literals].flatMap(([name, plus]) =>
    plus !== undefined || /\$\{/.test(name)
      ? [...filesMatching(directory, name), ...filesCalled(directory, name.replace(/^\$\{[^}]*\}\//, ''))]
      : filesCalled(directory, name),
  );
};

/** Only sources: a configuration also names keys and data directories, which a worker neither has nor loads. */
const namedByConfiguration = (directory: string, text: string): readonly string[] =>
  text
    .split(/[\r\n,{}[\]'"#]|:\s|\s-\s/)
    .map((word) => word.trim())
    .filter((word) => source.test(word))
    .flatMap((name) => filesCalled(directory, name));

const namedBy = (file: string, text: string): readonly string[] => {
  const directory = dirname(file);
  if (script.test(file)) return namedByScript(directory, text);
  if (/\.ya?ml$/.test(file)) return namedByConfiguration(directory, text);
  if (!file.endsWith('.tla')) return [];
  // A TLA+ module names the modules that it extends without a path, and they lie beside it.
  const modules = readdirSync(directory).filter((name) => /\.(tla|cfg)$/.test(name));
  return modules.sort().flatMap((name) => filesCalled(directory, name));
};

/** The `package.json` that resolves an import of `name`. The importing package's own resolves `#name`. */
const manifestOf = (name: string, directory: string): string | undefined => {
  const manifest = join(directory, name.startsWith('#') ? '' : `node_modules/${name}`, 'package.json');
  if (isFile(manifest)) return manifest;
  return dirname(directory) === directory ? undefined : manifestOf(name, dirname(directory));
};

/** A file's contents, or the version of an installed package. */
export interface ModuleInput {
  readonly file?: string;
  readonly bytes: Buffer;
}

/**
 * The contents of `entry`, its plants and every file that they name, and the versions of the installed packages that
 * they import. A linked package changes without a new version, so its sources count too. `onPackage` gets the path at
 * which an import finds its `package.json`.
 */
export function* moduleInputs(entry: string, onPackage?: (manifest: string) => void): Generator<ModuleInput> {
  const beside = entry.endsWith('.tla')
    ? ['cluster.yaml']
    : ['plants', 'checks/plants/plants'].map((name) => name + extname(entry));
  const files = new Set([entry, ...beside.map((name) => join(dirname(entry), name)).filter(isFile)]);
  // A set's iterator also visits the files that the loop adds.
  for (const file of files) {
    const bytes = readFileSync(file);
    const text = bytes.toString();
    yield { file, bytes };
    for (const named of namedBy(file, text)) files.add(named);
    for (const [, name = ''] of script.test(file) ? text.matchAll(packageImport) : []) {
      const found = name === 'ironkeel' ? undefined : manifestOf(name, dirname(file));
      if (found === undefined) continue;
      onPackage?.(found);
      const manifest = realpathSync(found);
      if (manifest.split(sep).includes('node_modules'))
        yield {
          bytes: Buffer.from(
            String((JSON.parse(readFileSync(manifest, 'utf8')) as { readonly version?: unknown }).version),
          ),
        };
      else
        for (const own of [manifest, ...filesBelow(dirname(manifest)).filter((one) => script.test(one))])
          files.add(own);
    }
  }
}

/** `moduleInputs` as texts. Decoding as UTF-8 would hide differences between binary files. */
export const moduleContents = (entry: string): Iterable<string> =>
  moduleInputs(entry).map(({ bytes }) => bytes.toString('latin1'));
