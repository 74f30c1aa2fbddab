/**
 * Stores V8's compiled code between runs. V8 executes it without validation, so an entry is used only if it is intact
 * and no other user can have written it. Every failure here is a cache miss, which costs only time.
 */
import {
  closeSync,
  constants,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';

/** What one command has compiled. */
export interface CacheEntry {
  /** The `metadataDigest` at which the bundle was last found to match the plain build. */
  readonly metadata: string;
  /** The chunks that had run when `code` was saved. */
  readonly chunks: readonly string[];
  readonly code: Buffer;
}

const entriesMax = 32;
const entryName = /^[0-9a-f]{64}(\.\d+)?$/;
const checksumBytes = 4;

/** Always false on Windows, where a file's mode says nothing about other users. */
const isPrivate = ({ uid, mode }: Stats): boolean => uid === process.geteuid?.() && (mode & 0o022) === 0;

/** Covers the key too, because V8 would accept the code of any script of the same length. */
const checksumOf = (key: string, body: Buffer): number => crc32(body, crc32(key));

const readPrivate = (path: string): Buffer | undefined => {
  // The open file is checked, so it cannot be replaced in between. Opening a FIFO must not block.
  const file = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    const stats = fstatSync(file);
    return stats.isFile() && isPrivate(stats) ? readFileSync(file) : undefined;
  } finally {
    closeSync(file);
  }
};

/** The entry for `key`, a SHA-256 hash in hexadecimal; `undefined` if there is none that can be trusted. */
export const readEntry = (directory: string, key: string): CacheEntry | undefined => {
  try {
    const bytes = isPrivate(statSync(directory)) ? readPrivate(join(directory, key)) : undefined;
    if (bytes === undefined) return undefined;
    const body = bytes.subarray(checksumBytes);
    if (bytes.readUInt32BE() !== checksumOf(key, body)) return undefined;
    const headerEnd = body.indexOf('\n');
    const header = JSON.parse(body.toString('utf8', 0, headerEnd)) as Omit<CacheEntry, 'code'>;
    return { ...header, code: body.subarray(headerEnd + 1) };
  } catch {
    return undefined;
  }
};

/** The owner of `path`, or of its nearest ancestor that exists. */
const ownerOf = (path: string): number => statSync(path, { throwIfNoEntry: false })?.uid ?? ownerOf(dirname(path));

const removeOldest = (directory: string): void => {
  const entries = readdirSync(directory)
    .filter((name) => entryName.test(name))
    .map((name) => ({ name, writtenAtMs: statSync(join(directory, name)).mtimeMs }))
    .sort((a, b) => b.writtenAtMs - a.writtenAtMs);
  for (const { name } of entries.slice(entriesMax)) rmSync(join(directory, name), { force: true });
};

/** Replaces the entry for `key` atomically, and returns whether it did. `make` is called only if it can be stored. */
export const writeEntry = (directory: string, key: string, make: () => CacheEntry): boolean => {
  try {
    const user = process.geteuid?.();
    // Under sudo, HOME may be that of another user, who could not write to a ~/.cache that root created.
    if (user === undefined || ![0, user].includes(ownerOf(directory))) return false;
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    if (!isPrivate(statSync(directory))) return false;
    const temporary = join(directory, `${key}.${process.hrtime.bigint()}`);
    const file = openSync(temporary, 'wx', 0o600);
    try {
      const { code, ...header } = make();
      const bytes = Buffer.concat([Buffer.alloc(checksumBytes), Buffer.from(`${JSON.stringify(header)}\n`), code]);
      bytes.writeUInt32BE(checksumOf(key, bytes.subarray(checksumBytes)));
      writeFileSync(file, bytes);
      renameSync(temporary, join(directory, key));
    } finally {
      closeSync(file);
      rmSync(temporary, { force: true });
    }
    removeOldest(directory);
    return true;
  } catch {
    return false;
  }
};
