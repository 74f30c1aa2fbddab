/** Runs a benchmark on the built package. `npm run bench` would compile the whole checkout again. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { transform } from 'sucrase';
import { onTestFinished } from 'vitest';
import { packageRoot } from '../src/platform/package-root.js';

const transpileTo = (directory: string): void => {
  for (const name of ['src', 'systems']) symlinkSync(join(packageRoot, 'dist', name), join(directory, name));
  for (const file of readdirSync(join(packageRoot, 'bench'), { recursive: true, encoding: 'utf8' })) {
    if (!file.endsWith('.ts')) continue;
    const source = readFileSync(join(packageRoot, 'bench', file), 'utf8');
    const target = join(directory, 'bench', file.replace(/ts$/, 'js'));
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, transform(source, { transforms: ['typescript'], disableESTransforms: true }).code);
  }
};

/** Resolves to its output, and rejects unless its exit code is 0. It ends with the test at the latest. */
export const runBench = async (name: string, ...words: readonly string[]): Promise<string> => {
  mkdirSync(join(packageRoot, '.ironkeel'), { recursive: true });
  const directory = mkdtempSync(join(packageRoot, '.ironkeel', 'bench-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  transpileTo(directory);
  const running = promisify(execFile)(process.execPath, [join(directory, 'bench', `${name}.js`), ...words]);
  onTestFinished(() => void running.child.kill('SIGKILL'));
  return (await running).stdout;
};
