#!/usr/bin/env node
// Loads the built command line; `npm ci` (its prepare script) builds it.
import { createRequire } from 'node:module';

// npm only warns about `engines`. On an older Node.js, a command would fail halfway, perhaps after writing files.
if (Number.parseInt(process.versions.node, 10) < 26) {
  process.stderr.write(
    `ironkeel: Node.js 26 or later is required, but ${process.execPath} is ${process.version}. Install Node.js 26, and put it first on PATH.\n`,
  );
  process.exit(2);
}

// A node that is still loading has read no file yet, so it has nothing to reload. `main` adds the real handler.
const isNode = process.argv[2] === 'serve';
if (isNode) process.on('SIGHUP', () => {});

// Importing node:fs as an ES module would also load its streams and promises.
const require = createRequire(import.meta.url);
const { existsSync, readFileSync, writeSync } = require('node:fs');
const { fileURLToPath } = require('node:url');

// Ctrl-C while the command line is still loading; it brings its own handler.
process.on('SIGINT', () => process.exit(130));

// The kernel ignores a signal to PID 1 that has no handler, as in a container without an init process. Other commands
// keep the default action where it works, because it also ends a computation that never yields to the event loop.
const terminate = () => {
  if (isNode) process.exit(0);
  if (process.listenerCount('SIGTERM') === 1) process.exit(143);
};
if (isNode || process.pid === 1) process.on('SIGTERM', terminate);

const built = new URL('../dist/src/cli/main.js', import.meta.url);
if (!existsSync(built)) {
  process.stderr.write('ironkeel: the build is missing; run `npm run build` in the checkout.\n');
  process.exit(2);
}
// Scripts ask for the version often, and it needs none of the command line.
if (process.argv.length === 3 && process.argv[2] === '--version') {
  const { version } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8'));
  writeSync(1, `${version}\n`);
  process.exit(0);
}
const argv = process.argv.slice(2);
const dist = fileURLToPath(new URL('../dist', import.meta.url));
const launcher = `${dist}/bundle/launcher.cjs`;
const bundle = existsSync(launcher) ? require(launcher).loadBundle(dist, argv) : undefined;
const { main } = bundle ?? (await import(built.href));
const running = main(argv);
// `main` has installed the node's own handler by now.
if (isNode) process.off('SIGTERM', terminate);
await running;
