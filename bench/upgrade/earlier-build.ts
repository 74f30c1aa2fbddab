/** An earlier build of this package, made from the repository's own history. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../src/harness/package-root.js';

/**
 * The executable file of the build of `commit`, which is made under .ironkeel unless it is there already. It finds the
 * packages that it needs in this checkout's `node_modules`. Throws where git does not have the commit.
 */
export const earlierBuild = (commit: string): string => {
  const git = (...args: readonly string[]): Buffer =>
    execFileSync('git', args, { cwd: packageRoot, maxBuffer: 2 ** 30, stdio: ['ignore', 'pipe', 'inherit'] });
  const name = String(git('rev-parse', '--verify', `${commit}^{commit}`)).trim();
  const folder = join(packageRoot, '.ironkeel', 'builds', name);
  const bin = join(folder, 'bin', 'ironkeel.js');
  if (existsSync(join(folder, 'whole'))) return bin;
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const sources = ['package.json', 'tsconfig.json', 'tsconfig.build.json', 'bin', 'src', 'systems'];
  execFileSync('tar', ['-x', '-C', folder], { input: git('archive', name, ...sources) });
  const compiler = join(packageRoot, 'node_modules', 'typescript-7', 'bin', 'tsc');
  execFileSync(process.execPath, [compiler, '-p', 'tsconfig.build.json'], { cwd: folder, stdio: 'inherit' });
  mkdirSync(join(folder, 'whole'));
  return bin;
};
