/** The file `copied.json`, which says across restarts that a stored copy of a build computed a part of the state. */
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { refusalWords } from '../../host/directories.js';
import { systemDisk } from '../../host/disk.js';
import { otherVersion } from '../../node/storage/identity.js';
import type { CopiedBatches, CopiedRecord } from '../../spec/copied-batches.js';
import { E } from '../../spec/prelude.js';

const format = 'ironkeel-copied';

export const version = 1;

/** What a damaged file stands for: any batch may have run on a copy. */
const unknownBatches: CopiedBatches = { since: 0, until: null };

const read = (path: string): E.Either<string, CopiedBatches | undefined> => {
  if (!existsSync(path)) return E.right(undefined);
  type Content = (Partial<CopiedBatches> & { readonly version?: number }) | null;
  const parsed = E.tryCatch((): Content => JSON.parse(readFileSync(path, 'utf8')), String);
  const { version: found = version, since, until } = (E.isRight(parsed) ? parsed.right : null) ?? {};
  if (found > version) return E.left(`${path} ${otherVersion(found, version)}`);
  const isPosition = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;
  return E.right(isPosition(since) && (until === null || isPosition(until)) ? { since, until } : unknownBatches);
};

const write = (directory: string, path: string, copied: CopiedBatches | undefined): void => {
  if (copied === undefined) rmSync(path, { force: true });
  else {
    writeFileSync(`${path}.draft`, `${JSON.stringify({ format, version, ...copied })}\n`, { mode: 0o600, flush: true });
    renameSync(`${path}.draft`, path);
  }
  systemDisk.syncFolder(directory);
};

/**
 * The record in a data directory. A failed write goes to `warn`, and the process keeps the value. `Left`: one sentence.
 */
export const copiedFile = (directory: string, warn: (message: string) => void): E.Either<string, CopiedRecord> => {
  const path = join(directory, 'copied.json');
  const stored = read(path);
  if (E.isLeft(stored)) return stored;
  let latest = stored.right;
  return E.right({
    recall: () => latest,
    remember: (copied) => {
      latest = copied;
      const written = E.tryCatch(() => write(directory, path, copied), refusalWords);
      if (E.isLeft(written))
        warn(
          `${path} cannot be written: ${written.left}. After a restart, the node may not know that a stored build computed its state.`,
        );
    },
  });
};
