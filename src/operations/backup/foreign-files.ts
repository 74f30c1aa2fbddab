/** Recognizes the files that operators pass in place of a snapshot, so that the error does not call them damaged. */
import { isSystemError, systemDisk } from '../../host/disk.js';

const packed = (kind: string): string => `is a ${kind} file. Unpack it, and pass the snapshot or backup that it holds`;

/** The offset and the bytes that identify each format, and the error. */
const formats: readonly (readonly [number, string, string])[] = [
  [0, '\x1f\x8b', packed('gzip')],
  [0, 'PK\x03\x04', packed('zip')],
  [0, '\x28\xb5\x2f\xfd', packed('zstd')],
  [257, 'ustar', packed('tar')],
  ...['REDIS0', 'VALKEY0'].map(
    (magic) =>
      [0, magic, 'is an RDB file. Load it into a server, and copy its keys with MIGRATE (docs/backup.md)'] as const,
  ),
];

const headBytes = 512;

const headOf = (path: string): string => {
  const file = systemDisk.open(path, 'r');
  try {
    const bytes = Buffer.alloc(headBytes);
    return bytes.toString('latin1', 0, systemDisk.read(file, bytes, 0, headBytes, 0));
  } finally {
    systemDisk.close(file);
  }
};

/** The error text that follows the file's path; `undefined` if the format is unknown or the file cannot be read. */
export const foreignFormatOf = (path: string): string | undefined => {
  try {
    const head = headOf(path);
    return formats.find(([at, magic]) => head.startsWith(magic, at))?.[2];
  } catch (error) {
    if (isSystemError(error)) return undefined;
    throw error;
  }
};
