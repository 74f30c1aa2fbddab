/** An earlier build of this package, made from the repository's own history. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { packageRoot } from '../../src/platform/package-root.js';

/** The commits of the releases whose data directories must open. */
export const releases = {
  '4e1366ef': '4e1366efe7ca9f9e20ba4fb657dac6a05fdd458c',
  '0.2.0': '56eb85f8a40637872276b657f796e62176ce5283',
  '0.3.0': '517e31a1fb648155b97fe1ea0bb37a23b144d74f',
  '0.4.0': 'ecf99352b4acdb78f77d0ee489f39c4521d1685d',
  '0.5.0': 'fedcc7df90bf7bd0889247a7ac0205237c9e72f9',
  '0.6.0': '85131eded2d83118fb7d4f0cf9c4c9daa8afe559',
  '0.7.0': '401c2da0b3a14b047d3bc06170c60b8dc0e20e6e',
  '0.8.0': '4e47c7d1b8f570c9a0a51bcb663fa7d580c58a64',
  '0.9.0': 'e48dde1d7f3bdbacfc9e592e78dbaced2b18cebc',
} as const;

/** The commit of the latest release before this package's version. */
export const lastRelease = releases['0.9.0'];

/** A build in a directory of its own. */
export interface EarlierBuild {
  /** Its command line. */
  readonly bin: string;
  /** Imports one of its modules, such as `systems/ironrsm/index.js`. */
  readonly load: <Module>(path: string) => Promise<Module>;
}

const resolved = (commit: string): string | undefined => {
  const args = ['rev-parse', '--verify', '--quiet', `${commit}^{commit}`];
  const { status, stdout } = spawnSync('git', args, { cwd: packageRoot, encoding: 'utf8' });
  return status === 0 ? stdout.trim() : undefined;
};

/** Why `commit` cannot be built here; `undefined` if it can. */
export const whyNoBuild = (commit: string): string | undefined =>
  resolved(commit) === undefined
    ? `git does not have the commit ${commit}: use a clone with the full history (git fetch --unshallow)`
    : undefined;

const extract = (commit: string, paths: readonly string[], directory: string): void => {
  const archive = execFileSync('git', ['archive', commit, ...paths], { cwd: packageRoot, maxBuffer: 2 ** 30 });
  execFileSync('tar', ['-x', '-C', directory], { input: archive });
};

const compile = (commit: string, directory: string): void => {
  extract(commit, ['package.json', 'tsconfig.json', 'tsconfig.build.json', 'bin', 'src', 'systems'], directory);
  const compiler = join(packageRoot, 'node_modules', 'typescript-7', 'bin', 'tsc');
  const flags = [
    '-p',
    'tsconfig.build.json',
    '--noCheck',
    '--declaration',
    'false',
    '--declarationMap',
    'false',
    '--sourceMap',
    'false',
  ];
  execFileSync(process.execPath, [compiler, ...flags], { cwd: directory, stdio: 'inherit' });
};

const bundle = (commit: string, directory: string): void => {
  extract(commit, ['package.json', 'bin', 'scripts'], directory);
  cpSync(join(earlierBuild(commit).bin, '..', '..', 'dist'), join(directory, 'dist'), { recursive: true });
  // The bundler reads libraries from its working directory.
  const libraries = join(directory, 'node_modules');
  symlinkSync(join(packageRoot, 'node_modules'), libraries, 'junction');
  execFileSync(process.execPath, ['scripts/build-bundle.mjs'], { cwd: directory, stdio: 'inherit' });
  rmSync(libraries);
};

const cached = (commit: string, suffix: string, make: (commit: string, directory: string) => void): EarlierBuild => {
  const name = resolved(commit);
  if (name === undefined) throw new Error(whyNoBuild(commit));
  const builds = join(packageRoot, '.ironkeel', 'releases');
  const directory = join(builds, name + suffix);
  mkdirSync(builds, { recursive: true });
  if (!existsSync(directory)) {
    // Test files run in parallel, so each builds apart, and the first to finish wins.
    const draft = mkdtempSync(`${directory}-`);
    try {
      make(name, draft);
      renameSync(draft, directory);
    } catch (error) {
      if (!existsSync(directory)) throw error;
    } finally {
      rmSync(draft, { recursive: true, force: true });
    }
  }
  return {
    bin: join(directory, 'bin', 'ironkeel.js'),
    load: (path) => import(pathToFileURL(join(directory, 'dist', path)).href),
  };
};

/**
 * The build of `commit`, which is compiled once and cached under .ironkeel. It uses this checkout's `node_modules`.
 * Throws if git does not have the commit.
 */
export const earlierBuild = (commit: string): EarlierBuild => cached(commit, '', compile);

/** Like `earlierBuild`, with the bundle from which users' nodes start. Throws if the commit has no bundler. */
export const bundledBuild = (commit: string): EarlierBuild => cached(commit, '-bundled', bundle);
