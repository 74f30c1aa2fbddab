/** How a new project depends on the Ironkeel that creates it. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { UsageError } from '../../../platform/outcome.js';
import { packageRoot, packageVersion } from '../../../platform/package-root.js';
import { readJsonFile } from '../../../platform/text/json.js';

interface Lockfile {
  readonly packages?: Readonly<Record<string, { readonly resolved?: string; readonly integrity?: string }>>;
}

const isUrl = (source: string): boolean => /^(git(\+\w+)?|https?|github|gitlab|bitbucket):/.test(source);

const fileDependency = (project: string, file: string): string =>
  `file:${relative(project, resolve(file)).split(sep).join('/')}`;

const hasIntegrity = (file: string, integrity: string | undefined): boolean =>
  statSync(file, { throwIfNoEntry: false })?.isFile() === true &&
  integrity === `sha512-${createHash('sha512').update(readFileSync(file)).digest('base64')}`;

/** The source from which npm installed the package in `root`, if npm recorded it and it still has this code. */
export const installedFrom = (root: string, project: string): string | undefined => {
  const lockfile = join(dirname(root), '.package-lock.json');
  if (!existsSync(lockfile)) return undefined;
  const { packages } = readJsonFile(lockfile) as Lockfile;
  const { resolved = '', integrity } = packages?.[`node_modules/${basename(root)}`] ?? {};
  if (/^https?:.*\/ironkeel\/-\/[^/]+\.tgz$/.test(resolved)) return `^${packageVersion()}`;
  // A token in the URL would end up in the project's repository.
  if (isUrl(resolved)) return /https?:\/\/[^/]*@|\?/.test(resolved) ? undefined : resolved;
  const file = resolve(root, '../..', resolved.replace(/^file:/, ''));
  return hasIntegrity(file, integrity) ? fileDependency(project, file) : undefined;
};

/** Packs a copy without scripts: npm would run the build, which an installed package does not have. */
const packInto = (project: string): string => {
  const copy = mkdtempSync(join(tmpdir(), 'ironkeel-pack-'));
  try {
    const own = readJsonFile(join(packageRoot, 'package.json')) as { readonly files: readonly string[] };
    const filter = (path: string): boolean => !/^(src|systems)\b.*\.ts$/.test(relative(packageRoot, path));
    for (const part of new Set(own.files.map((pattern) => pattern.replace(/\/\*.*/, ''))))
      if (existsSync(join(packageRoot, part)))
        cpSync(join(packageRoot, part), join(copy, part), { recursive: true, filter });
    writeFileSync(join(copy, 'package.json'), JSON.stringify({ ...own, scripts: {} }, undefined, 2));
    const { status, stderr } = spawnSync('npm pack --loglevel=error', { cwd: copy, shell: true, encoding: 'utf8' });
    if (status !== 0)
      throw new UsageError(`npm pack failed: ${String(stderr).trim()}. Pass a package file or a git URL with --from.`);
    const name = `ironkeel-${packageVersion()}.tgz`;
    cpSync(join(copy, name), join(project, 'vendor', name));
    return `file:vendor/${name}`;
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
};

/**
 * The value of `dependencies.ironkeel` for the directory `project`. If the running package has no source that npm could
 * install again, as in a checkout, it is packed into the project. Throws a `UsageError` before it writes anything.
 */
export const dependencyFor = (project: string, from: string | undefined): string => {
  if (from === undefined) return installedFrom(packageRoot, project) ?? packInto(project);
  if (existsSync(from)) return fileDependency(project, from);
  if (isUrl(from)) return from;
  throw new UsageError(
    `${from} does not exist. --from takes the Ironkeel package file that npm pack creates, or a git URL.`,
  );
};
