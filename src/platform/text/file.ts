/** Reads users' text files, whole or as a stream. Pipes such as `/dev/stdin` work too. */
import { createHash } from 'node:crypto';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { type DecodedText, decodeText } from './decode.js';
import { type FileKind, sizeText } from './limits.js';
import { TextError } from './text-error.js';

const chunkBytes = 65_536;

const reasons: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file',
  EISDIR: 'it is a directory; expected a file',
};

let failure: unknown;

/** The error of the last failed read in this thread. Readers pass on only the sentence of its `TextError`. */
export const lastReadFailure = (): unknown => failure;

/** For a reader of a user's file that does not use this module, such as Node's module loader. */
export const noteReadFailure = (error: unknown): void => {
  failure = error;
};

const attempt = <A>(call: () => A): A => {
  try {
    return call();
  } catch (error) {
    noteReadFailure(error);
    const { code = String(error) } = error as NodeJS.ErrnoException;
    throw new TextError(undefined, reasons[code] ?? `it cannot be read (${code})`);
  }
};

/** Opens a file for reading, and returns its descriptor. Throws a `TextError`. */
export const openFile = (path: string): number => attempt(() => openSync(path, 'r'));

/**
 * The bytes of a file in chunks, all full except the last. `file` is a path, or a descriptor that is closed at the end.
 * Throws a `TextError`, also if the file is too large for `kind`.
 */
export function* fileChunks(file: string | number, kind?: FileKind): Generator<Uint8Array, undefined> {
  const checkSize = (bytes: number): void => {
    if (kind !== undefined && bytes > kind.bytesMax)
      throw new TextError(undefined, `the file is larger than ${sizeText(kind.bytesMax)}, the limit for ${kind.name}`);
  };
  const fd = typeof file === 'number' ? file : openFile(file);
  try {
    const stats = fstatSync(fd);
    if (stats.isFile()) checkSize(stats.size);
    for (let total = 0, filled = chunkBytes; filled === chunkBytes;) {
      const chunk = Buffer.allocUnsafe(chunkBytes);
      filled = 0;
      for (let count = 1; count > 0 && filled < chunkBytes; filled += count)
        count = attempt(() => readSync(fd, chunk, filled, chunkBytes - filled, null));
      total += filled;
      checkSize(total);
      yield chunk.subarray(0, filled);
    }
  } finally {
    closeSync(fd);
  }
  return undefined;
}

const filesRead = createHash('sha256');

/** A digest of everything that `readTextFile` has read in this thread. A TLA+ spec is code that no module contains. */
export const digestOfFilesRead = (): string => filesRead.copy().digest('hex');

/** Reads a whole file. Throws a `TextError`. */
export const readTextFile = (path: string, kind: FileKind): DecodedText => {
  const bytes = Buffer.concat([...fileChunks(path, kind)]);
  filesRead.update(`${bytes.length} `).update(bytes);
  return decodeText(bytes);
};
