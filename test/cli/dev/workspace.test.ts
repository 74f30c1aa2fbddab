/** A reset of `ironkeel dev` that is interrupted. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Workspace } from '../../../src/cli/dev/workspace.js';
import { DirectoryLock } from '../../../src/node/storage/directory-lock.js';
import { identityFileName } from '../../../src/node/storage/identity.js';

const serve = (workspace: Workspace, id: string, file: string): void => {
  workspace.claim(id);
  for (const name of [identityFileName, file]) writeFileSync(join(workspace.dataDir(id), name), '');
};

const reset: readonly ((workspace: Workspace) => void)[] = [
  (workspace) => workspace.setAside(),
  (workspace) => serve(workspace, 'a', 'new.wal'),
  (workspace) => serve(workspace, 'b', 'new.wal'),
  (workspace) => workspace.dropEarlier(),
];

const walsOf = (workspace: Workspace): readonly string[] =>
  readdirSync(join(workspace.directory, 'data'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.wal'))
    .sort();

/** The workspace of the command after one that ended during a reset, after `steps` of it. */
const nextAfter = (steps: number): Workspace => {
  const directory = mkdtempSync(join(tmpdir(), 'workspace-'));
  const first = new Workspace(directory);
  serve(first, 'a', 'old.wal');
  for (const step of reset.slice(0, steps)) step(first);
  first.close();
  const next = new Workspace(directory);
  onTestFinished(() => {
    next.close();
    rmSync(directory, { recursive: true });
  });
  return next;
};

it.each([0, 1, 2, 3])('keeps the old data if the command ends after %i steps of a reset', async (steps) => {
  const next = nextAfter(steps);
  expect(await next.undoUnfinishedReset()).toBe(steps > 0);
  expect(walsOf(next)).toEqual([join('a', 'old.wal')]);
});

it('keeps the new data once the code has started', async () => {
  const next = nextAfter(reset.length);
  expect(await next.undoUnfinishedReset()).toBe(false);
  expect(walsOf(next)).toEqual([join('a', 'new.wal'), join('b', 'new.wal')]);
});

it('waits for the nodes of the killed command', async () => {
  const next = nextAfter(2);
  const node = new DirectoryLock();
  expect(node.take(next.dataDir('a'))).toBe('taken');
  const undone = next.undoUnfinishedReset();
  expect(walsOf(next)).toEqual([join('a', 'new.wal')]);
  node.release();
  expect(await undone).toBe(true);
  expect(walsOf(next)).toEqual([join('a', 'old.wal')]);
});
