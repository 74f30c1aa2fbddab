/** Identifies code by its content, so that a campaign's results all come from the same build on every machine. */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, extname, join, resolve, sep } from 'node:path';
import { packageRoot } from '../harness/package-root.js';

const digestOf = (parts: Iterable<string>): string => {
  const hash = createHash('sha256');
  // Git may check text files out with either line ending.
  for (const part of parts) hash.update(part.replaceAll('\r\n', '\n')).update('\0');
  return hash.digest('hex').slice(0, 16);
};

function* builtFiles(): Generator<string> {
  for (const directory of ['dist/src', 'dist/systems']) {
    const names = readdirSync(join(packageRoot, directory), { recursive: true, encoding: 'utf8' });
    for (const name of names.map((path) => path.replaceAll(sep, '/')).sort())
      if (name.endsWith('.js')) yield* [name, readFileSync(join(packageRoot, directory, name), 'utf8')];
  }
}

/** The digest of Ironkeel's built code. A checkout and the package that was packed from it have the same one. */
export const buildDigest = (): string => digestOf(builtFiles());

const isFile = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isFile() === true;

/** TypeScript sources import each other as `.js`. */
const existing = (path: string): string | undefined => [path, path.replace(/js$/, 'ts')].find(isFile);

const fileLiteral = /['"`]([\w@./-]+\.(?:[cm]?[jt]s|json|tla|cfg))['"`]/g;
const packageImport = /\b(?:from|import|require)\s*\(?\s*['"]((?:@[\w.-]+\/)?\w[\w.-]*)(?:\/[^'"]*)?['"]/g;

const filesNamedIn = (file: string, text: string): readonly string[] => {
  const directory = dirname(file);
  // A TLA+ module names the modules that it extends without a path, and they lie beside it.
  const names = file.endsWith('.tla')
    ? readdirSync(directory)
        .filter((name) => /\.(tla|cfg)$/.test(name))
        .sort()
    : [...text.matchAll(fileLiteral)].map(([, name = '']) => name).filter((name) => !name.startsWith('/'));
  return names.flatMap((name) => existing(resolve(directory, name)) ?? []);
};

const versionOf = (name: string, directory: string): string => {
  const manifest = join(directory, 'node_modules', name, 'package.json');
  if (existsSync(manifest))
    return String((JSON.parse(readFileSync(manifest, 'utf8')) as { readonly version?: unknown }).version);
  return dirname(directory) === directory ? '' : versionOf(name, dirname(directory));
};

function* moduleFiles(entry: string): Generator<string> {
  const plants = ['plants', 'checks/plants/plants'].map((name) => join(dirname(entry), name + extname(entry)));
  const files = new Set([entry, ...plants.filter(isFile)]);
  // A set's iterator also visits the files that the loop adds.
  for (const file of files) {
    const text = readFileSync(file, 'utf8');
    yield text;
    for (const named of filesNamedIn(file, text)) files.add(named);
    for (const [, name = ''] of text.matchAll(packageImport))
      if (name !== 'ironkeel') yield versionOf(name, dirname(file));
  }
}

/**
 * The digest of a module, given as an absolute path with an optional `#export`; `undefined` if there is no such file.
 * It covers the module, its plants, every source file that they name in a string literal, and the versions of the
 * packages that they import. It does not depend on the directory, and the module is not loaded.
 */
export const moduleDigest = (module: string): string | undefined => {
  const [file = '', exported = ''] = module.split('#');
  return isFile(file) ? digestOf([exported, ...moduleFiles(file)]) : undefined;
};
