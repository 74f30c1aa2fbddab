/** Installs the site's own dependencies, which the root's `npm ci` leaves out. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

type Packages = Readonly<
  Record<string, { readonly version?: string; readonly optional?: boolean; readonly extraneous?: boolean }>
>;

const packagesIn = (lockFile: string): Packages => {
  const path = join(import.meta.dirname, lockFile);
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')).packages : {};
};

/** Compares the lock file with npm's record of what it installed. npm may omit optional and extraneous ones. */
const isInstalled = (): boolean => {
  const installed = packagesIn('node_modules/.package-lock.json');
  return Object.entries(packagesIn('package-lock.json')).every(
    ([path, { version, optional, extraneous }]) =>
      path === '' || optional || extraneous || installed[path]?.version === version,
  );
};

/** Runs `npm ci` unless the locked versions are installed. Returns false if that fails. */
export const installTools = (): boolean => {
  if (isInstalled()) return true;
  console.log("Installing the site's tools in site/node_modules");
  // On Windows, only a shell finds npm.
  return spawnSync('npm ci', { cwd: import.meta.dirname, shell: true, stdio: 'inherit' }).status === 0;
};
