/** Compiles the checkout to a directory in .ironkeel and runs one benchmark: `npm run bench -- NAME ARGS`. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const [name = '', ...args] = process.argv.slice(2);

if (!existsSync(`${root}bench/${name}.ts`)) {
  const names = readdirSync(`${root}bench`).filter((file) => file.endsWith('.ts'));
  if (name !== '') console.error(`There is no benchmark "${name}".`);
  console.error(`Usage: npm run bench -- NAME [ARGS]\nNames: ${names.map((file) => file.slice(0, -3)).join(', ')}`);
  process.exit(2);
}

/** Runs a script of Node in the root of the checkout; its exit code. */
const node = (...argv) => spawnSync(process.execPath, argv, { cwd: root, stdio: 'inherit' }).status ?? 1;

// A folder of its own: in a shared one, a benchmark would load files that the compiler of another is just writing.
mkdirSync(`${root}.ironkeel`, { recursive: true });
const built = mkdtempSync(`${root}.ironkeel/bench-`);
// Ctrl-C ends the benchmark, which has the same terminal; this process stays to clean up.
process.on('SIGINT', () => undefined);
const compiled = node('node_modules/typescript-7/bin/tsc', '-p', 'tsconfig.bench.json', '--outDir', built);
process.exitCode = compiled === 0 ? node(`${built}/bench/${name}.js`, ...args) : compiled;
rmSync(built, { recursive: true, force: true });
