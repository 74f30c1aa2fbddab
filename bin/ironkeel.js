#!/usr/bin/env node
// Loads the built command line; `npm ci` (its prepare script) builds it.
import { existsSync, readFileSync, writeSync } from 'node:fs';

// Ctrl-C while the command line is still loading; it brings its own handler.
process.on('SIGINT', () => process.exit(130));

// The kernel ignores a signal to PID 1 that has no handler, as in a container without an init process. Other commands
// keep the default action where it works, because it also ends a computation that never yields to the event loop.
const isNode = process.argv[2] === 'serve';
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
const { main } = await import(built.href);
const running = main(process.argv.slice(2));
// `main` has installed the node's own handler by now.
if (isNode) process.off('SIGTERM', terminate);
await running;
