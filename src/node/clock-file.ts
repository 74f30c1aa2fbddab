/**
 * `clock.json` in a data directory holds the anchor of the node's clock. A node that finds it missing or damaged
 * continues as after a reboot, so earlier releases can ignore the file.
 */

import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import * as t from 'io-ts';
import { type Disk, isTransientError, readUpTo, writeAll } from '../host/disk.js';
import type { ClockAnchor } from './storage/node-clock.js';
import { clockFileName } from './storage/set-aside.js';

const fileBytesMax = 4096;

const fileType = t.type({
  format: t.literal('ironkeel-clock'),
  version: t.literal(1),
  boot: t.union([t.string, t.null]),
  zeroUptimeMs: t.number,
  zeroDateMs: t.number,
  checksum: t.number,
});

/** Covers the incarnation ID, so that a file from another data directory does not count. */
const checksumOf = ({ boot, zeroUptimeMs, zeroDateMs }: ClockAnchor, life: number): number =>
  crc32(JSON.stringify([life, boot, zeroUptimeMs, zeroDateMs]));

const readJson = (disk: Disk, path: string): unknown => {
  try {
    return JSON.parse(readUpTo(disk, path, fileBytesMax).toString());
  } catch (error) {
    // Without its anchor the node would trust the date, and then overwrite an intact file.
    if (isTransientError(error)) throw error;
    return undefined;
  }
};

/** The anchor that the incarnation `life` stored; `undefined` if there is no intact one. Throws on I/O errors. */
export const readClockAnchor = (disk: Disk, directory: string, life: number): ClockAnchor | undefined => {
  const file = fileType.decode(readJson(disk, join(directory, clockFileName)));
  if (file._tag === 'Left' || file.right.checksum !== checksumOf(file.right, life)) return undefined;
  const { boot, zeroUptimeMs, zeroDateMs } = file.right;
  return { boot, zeroUptimeMs, zeroDateMs };
};

/**
 * Replaces the anchor atomically and durably. Without an anchor, a clock that may not leap would count from the
 * creation of the data directory, and TTLs would end early. Throws the system's error.
 */
export const writeClockAnchor = (disk: Disk, directory: string, life: number, anchor: ClockAnchor): void => {
  const path = join(directory, clockFileName);
  const content = fileType.encode({
    format: 'ironkeel-clock',
    version: 1,
    ...anchor,
    checksum: checksumOf(anchor, life),
  });
  const bytes = Buffer.from(`${JSON.stringify(content)}\n`);
  const file = disk.open(`${path}.draft`, 'w');
  try {
    writeAll(disk, file, bytes, 0, bytes.length);
    disk.sync(file);
  } finally {
    disk.close(file);
  }
  disk.rename(`${path}.draft`, path);
  disk.syncFolder(directory);
};
