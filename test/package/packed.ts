/** The package as `npm pack` makes it. That takes seconds, so all test files of a run share one. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inject, vi } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));

export interface Packed {
  readonly path: string;
  readonly files: readonly { readonly path: string; readonly mode: number }[];
}

const pack = (directory: string): string => {
  const words = ['pack', '--ignore-scripts', '--json', '--pack-destination', directory];
  try {
    return execFileSync('npm', words, { cwd: root, encoding: 'utf8', stdio: 'pipe', maxBuffer: 1 << 26 });
  } catch (error) {
    // Every worker that waits for the package reports this.
    return JSON.stringify([{ failure: String(error) }]);
  }
};

export const packed = async (): Promise<Packed> => {
  const directory = join(inject('sharedDirectory'), 'packed');
  const report = join(directory, 'report.json');
  const isFirst = mkdirSync(directory, { recursive: true }) !== undefined;
  if (isFirst) {
    writeFileSync(`${report}.new`, pack(directory));
    renameSync(`${report}.new`, report);
  }
  await vi.waitUntil(() => existsSync(report), { timeout: 500_000 });
  const [{ failure, filename, files }] = JSON.parse(readFileSync(report, 'utf8'));
  if (failure !== undefined) throw new Error(failure);
  return { path: join(directory, filename), files };
};

/**
 * Unpacks the package into a project, with the dependencies of this checkout. That is much faster than `npm install`.
 */
export const unpackInto = async (project: string): Promise<string> => {
  const home = join(project, 'node_modules', 'ironkeel');
  mkdirSync(home, { recursive: true });
  execFileSync('tar', ['-xzf', (await packed()).path, '-C', home, '--strip-components=1']);
  symlinkSync(join(root, 'node_modules'), join(home, 'node_modules'));
  return home;
};

/** Stands for `npm install` of the package, TypeScript, Node's types and vitest. */
export const linkPackages = async (project: string): Promise<void> => {
  const home = await unpackInto(project);
  const modules = join(project, 'node_modules');
  mkdirSync(join(modules, '.bin'));
  symlinkSync(join(home, 'bin/ironkeel.js'), join(modules, '.bin/ironkeel'));
  symlinkSync(join(root, 'node_modules/typescript-7/bin/tsc'), join(modules, '.bin/tsc'));
  for (const name of ['@types', 'vitest', '.bin/vitest'])
    symlinkSync(join(root, 'node_modules', name), join(modules, name));
};
