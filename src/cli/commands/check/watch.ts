/** `ironkeel check --watch`. Each check is a new process, because Node cannot unload a module. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { binFile } from '../../../platform/package-root.js';
import { moduleContents } from '../../../tools/campaign/module-files.js';

/** Polling also works on network and container mounts, and with editors that replace a file. */
const pollMs = 300;
const clearScreen = '\x1b[2J\x1b[H';
const terminatedCode = 143;

const digestOf = (modules: readonly string[]): string => {
  const hash = createHash('sha256');
  try {
    for (const module of modules) for (const text of moduleContents(module)) hash.update(text);
    return hash.digest('hex');
  } catch (error) {
    // A file may be missing while it is saved. If it stays so, the check reports it.
    return String(error);
  }
};

const start = (argv: readonly string[]): ChildProcess => {
  if (process.stdout.isTTY) process.stdout.write(clearScreen);
  const command = [...process.execArgv, binFile, ...argv];
  return spawn(process.execPath, command, { stdio: ['ignore', 'inherit', 'inherit'] }).on('exit', (code) => {
    if (code !== null) process.stderr.write('\nWatching for changes. Press Ctrl-C to stop.\n');
  });
};

/** Runs `ironkeel ARGV` now, and whenever `modules` or the files that they load change. Only a signal ends it. */
export const watch = async (modules: readonly string[], argv: readonly string[]): Promise<never> => {
  let digest = digestOf(modules);
  let child = start(argv);
  // The checked code may be in an infinite loop, in which no signal handler runs.
  process.on('exit', () => child.kill('SIGKILL'));
  process.on('SIGTERM', () => process.exit(terminatedCode));
  for (;;) {
    await sleep(pollMs);
    const current = digestOf(modules);
    if (current === digest) continue;
    digest = current;
    if (child.kill('SIGKILL')) await once(child, 'exit');
    child = start(argv);
  }
};
