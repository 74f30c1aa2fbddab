/** Identifies code by its content, so that a campaign's results all come from the same build on every machine. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { packageRoot } from '../../platform/package-root.js';
import { isFile, moduleContents } from './module-files.js';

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

/**
 * The digest of a module, given as an absolute path with an optional `#export`; `undefined` if there is no such file.
 * It covers `moduleContents`. It does not depend on the directory, and the module is not loaded.
 */
export const moduleDigest = (module: string): string | undefined => {
  const [file = '', exported = ''] = module.split('#');
  return isFile(file) ? digestOf([exported, ...moduleContents(file)]) : undefined;
};
