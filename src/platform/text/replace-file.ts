/** Writes users' files, so that a reader, a crash or a full disk never meets half of one. */
import { randomBytes } from 'node:crypto';
import {
  accessSync,
  chmodSync,
  chownSync,
  constants,
  existsSync,
  linkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';

type Content = string | Uint8Array;

/** The draft's name ends like the file's, so that a pattern in `.gitignore` also covers a draft that a crash left. */
const withDraft = (path: string, content: Content, mode: number, publish: (draft: string) => void): void => {
  const draft = join(dirname(path), `.${randomBytes(4).toString('hex')}.${basename(path)}`);
  try {
    writeFileSync(draft, content, { flag: 'wx', mode, flush: true });
    publish(draft);
  } finally {
    rmSync(draft, { force: true });
  }
};

/** Creates a file, and never replaces one. Throws the system's error. */
export const createFile = (path: string, content: Content, mode: number): void =>
  withDraft(path, content, mode, (draft) => {
    try {
      linkSync(draft, path);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EEXIST') throw error;
      // The file system has no hard links, so an empty file claims the name.
      writeFileSync(path, '', { flag: 'wx', mode });
      renameSync(draft, path);
    }
  });

/** Replaces the file that `path` leads to, and keeps its mode and, if permitted, its owner. Throws OS errors. */
export const replaceFile = (path: string, content: Content): void => {
  if (!existsSync(path)) {
    createFile(path, content, 0o666);
    return;
  }
  const target = realpathSync(path);
  // A rename would also replace a file that its owner has made read-only.
  accessSync(target, constants.W_OK);
  const { mode, uid, gid } = statSync(target);
  withDraft(target, content, 0o600, (draft) => {
    try {
      chownSync(draft, uid, gid);
    } catch (error) {
      if (!['EPERM', 'EINVAL', 'ENOTSUP'].includes(String((error as NodeJS.ErrnoException).code))) throw error;
    }
    chmodSync(draft, mode & 0o7777);
    renameSync(draft, target);
  });
};
