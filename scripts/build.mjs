/**
 * Compiles src and systems to dist. With `--if-stale` it does nothing if dist was built from exactly the current
 * inputs, and otherwise compiles only what changed. Vitest runs it that way first, so tests never see a stale build and
 * a CI run builds only once.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));

const sourceDirectories = ['src', 'systems'];
const settings = ['package-lock.json', 'tsconfig.json', 'tsconfig.build.json', 'scripts/build.mjs'];
// Deleted first and written last, so a failed or interrupted build has no stamp.
const stampFile = 'dist/.inputs-sha256';

const sourcesIn = (directory) =>
  readdirSync(directory, { recursive: true })
    .filter((name) => /\.[cm]?ts$/.test(name))
    .map((name) => join(directory, name));

const hash = createHash('sha256');
for (const path of [...sourceDirectories.flatMap(sourcesIn), ...settings].sort()) {
  hash.update(`${path}\0`).update(readFileSync(path)).update('\0');
}
// Computed before compiling: a file that is edited while the compiler runs must cause another build.
const inputs = hash.digest('hex');
const isFresh = existsSync(stampFile) && readFileSync(stampFile, 'utf8') === inputs;

/** An incremental build leaves the output of a deleted source file behind. */
const removeOrphans = () => {
  const outputs = sourceDirectories
    .filter((directory) => existsSync(join('dist', directory)))
    .flatMap((directory) =>
      readdirSync(join('dist', directory), { recursive: true }).map((name) => join(directory, name)),
    );
  for (const output of outputs) {
    const source = output.replace(/\.(?:d\.([cm]?)ts|([cm]?)js)(?:\.map)?$/, '.$1$2ts');
    if (!existsSync(source)) rmSync(join('dist', output), { recursive: true, force: true });
  }
};

const ifStale = process.argv.includes('--if-stale');
if (!(isFresh && ifStale)) {
  rmSync(ifStale ? stampFile : 'dist', { recursive: true, force: true });
  removeOrphans();
  const incremental = ['--incremental', '--tsBuildInfoFile', 'dist/.tsbuildinfo'];
  const compiler = ['node_modules/typescript-7/bin/tsc', '-p', 'tsconfig.build.json', ...incremental];
  const { status } = spawnSync(process.execPath, compiler, { stdio: 'inherit' });
  if (status === 0) writeFileSync(stampFile, inputs);
  else process.exitCode = status ?? 1;
}
