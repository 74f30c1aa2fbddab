/** The directory in which a backup is assembled. It holds users' data, so it must not outlive its process. */
import { spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isSystemError } from '../../host/disk.js';
import { DirectoryLock } from '../../node/storage/directory-lock.js';
import { E } from '../../spec/prelude.js';

const infix = '.ironkeel-partial-';
const draftName = /\.ironkeel-partial-[A-Za-z0-9]{6}$/;

const remove = (draft: string): void => rmSync(draft, { recursive: true, force: true });

/** Leftovers that this user cannot read or remove must not fail a backup. */
const ifPermitted = (work: () => void): void => {
  try {
    work();
  } catch (error) {
    if (!isSystemError(error)) throw error;
  }
};

/** Removes a draft whose machine or container died. A running backup locks its draft before it writes to it. */
const removeIfAbandoned = (draft: string): void => {
  const lock = new DirectoryLock();
  try {
    if (readdirSync(draft).length > 0 && lock.take(draft) === 'taken') remove(draft);
  } finally {
    lock.release();
  }
};

/** No handler runs after SIGKILL or a heap overflow, so a shell waits for this process's end of a pipe to close. */
const removeAfterDeath = (draft: string): (() => void) => {
  const started = E.tryCatch(
    () =>
      spawn('/bin/sh', ['-c', 'read -r _; rm -rf -- "$1"', 'ironkeel-cleanup', draft], {
        detached: true,
        stdio: ['pipe', 'ignore', 'ignore'],
      }),
    String,
  );
  // Without a shell, or without permission to start one, the next backup removes the draft.
  if (E.isLeft(started)) return () => undefined;
  const shell = started.right;
  shell.on('error', () => undefined).unref();
  return () => void shell.stdin?.destroy();
};

/** Call it after long synchronous work. It takes two turns to be sure that the event loop has polled for signals. */
export const handlePendingSignals = (): Promise<void> => nextTurn().then(() => nextTurn());

/** Runs `work` with a new private directory beside `path`, and then removes it. Throws the system's error. */
export const withDraft = async <A>(path: string, work: (draft: string) => Promise<A>): Promise<A> => {
  const parent = dirname(resolve(path));
  ifPermitted(() => {
    for (const entry of readdirSync(parent, { withFileTypes: true }))
      if (entry.isDirectory() && draftName.test(entry.name))
        ifPermitted(() => removeIfAbandoned(join(parent, entry.name)));
  });
  const draft = mkdtempSync(resolve(path) + infix);
  const discard = (): void => remove(draft);
  process.on('exit', discard);
  const dismissShell = removeAfterDeath(draft);
  const lock = new DirectoryLock();
  try {
    lock.take(draft);
    return await work(draft);
  } finally {
    process.off('exit', discard);
    lock.release();
    discard();
    dismissShell();
  }
};
