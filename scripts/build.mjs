/**
 * Compiles src and systems to dist, and bundles the command line and the pages in web. With `--if-stale` it skips each
 * step whose inputs are unchanged, and compiles only what changed. Vitest runs it that way first, so tests never see a
 * stale build and a CI run builds only once.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));

const sourceDirectories = ['src', 'systems'];
const settings = ['package-lock.json', 'tsconfig.json', 'tsconfig.build.json', 'scripts/build.mjs'];

const moduleManifest = join('dist', 'src', 'package.json');

const filesIn = (directory, pattern) =>
  readdirSync(directory, { recursive: true })
    .filter((name) => pattern.test(name))
    .map((name) => join(directory, name));

const digestOf = (paths) => {
  const hash = createHash('sha256');
  for (const path of paths.sort()) hash.update(`${path}\0`).update(readFileSync(path)).update('\0');
  return hash.digest('hex');
};

/** Runs Node with `args`, unless `stampFile` shows that the last run had the same `inputs`. */
const update = (stampFile, inputs, args, prepare = () => undefined) => {
  // Computed before the run: a file that is edited meanwhile must cause another build.
  const digest = digestOf(inputs);
  if (existsSync(stampFile) && readFileSync(stampFile, 'utf8') === digest) return;
  // Deleted first and written last, so a failed or interrupted build has no stamp.
  rmSync(stampFile, { force: true });
  prepare();
  const { status } = spawnSync(process.execPath, args, { stdio: 'inherit' });
  if (status === 0) writeFileSync(stampFile, digest);
  else process.exitCode = status ?? 1;
};

/** An incremental build leaves the output of a deleted source file behind. */
const removeOrphans = () => {
  const outputs = sourceDirectories
    .filter((directory) => existsSync(join('dist', directory)))
    .flatMap((directory) =>
      readdirSync(join('dist', directory), { recursive: true }).map((name) => join(directory, name)),
    );
  for (const output of outputs) {
    const source = output.replace(/\.(?:d\.([cm]?)ts|([cm]?)js)(?:\.map)?$/, '.$1$2ts');
    if (!existsSync(source) && join('dist', output) !== moduleManifest)
      rmSync(join('dist', output), { recursive: true, force: true });
  }
};

if (!process.argv.includes('--if-stale')) rmSync('dist', { recursive: true, force: true });

const incremental = [
  '--incremental',
  '--tsBuildInfoFile',
  'dist/.tsbuildinfo',
  '--declarationDir',
  'dist/.declarations',
];
const compiler = ['node_modules/typescript-7/bin/tsc', '-p', 'tsconfig.build.json', ...incremental];
const sources = sourceDirectories.flatMap((directory) => filesIn(directory, /\.[cm]?ts$/));
update('dist/.inputs-sha256', [...sources, ...settings], compiler, removeOrphans);

// The simulator reads the proved modules, so a copy of dist without the sources needs them too.
for (const module of filesIn('systems', /\.(tla|cfg)$/)) {
  const copy = join('dist', module);
  if (!existsSync(copy) || !readFileSync(copy).equals(readFileSync(module))) cpSync(module, copy);
}

// Node parses the `exports` of the nearest package.json again for every import. With ours, that is a sixth of the time
// that the library takes to load.
if (existsSync('dist/src') && !existsSync(moduleManifest)) writeFileSync(moduleManifest, '{ "type": "module" }\n');

const licenses = 'scripts/build-licenses.mjs';
const declarations = 'scripts/build-declarations.mjs';
const cliBundler = 'scripts/build-bundle.mjs';
// The compiler's stamp stands for all sources. A failed compilation leaves none.
if (process.exitCode === undefined) {
  update('dist/.declarations-sha256', ['dist/.inputs-sha256', 'package.json', declarations], [declarations]);
  update('dist/.bundle-sha256', ['dist/.inputs-sha256', cliBundler, licenses], [cliBundler]);
}

// The pages import only types from src, so a change there does not change them.
const bundler = 'scripts/build-web.mjs';
const pages = filesIn('web', /\.(tsx?|css|json)$/);
update('dist/.web-sha256', [...pages, bundler, licenses, 'package-lock.json'], [bundler]);
