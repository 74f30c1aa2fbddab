/**
 * `clock.json` in a data directory holds the anchor of the node's clock. A node that finds it missing or unreadable
 * continues as after a reboot, so earlier releases can ignore the file.
 */

import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import * as t from 'io-ts';
import { type Disk, writeAll } from '../host/disk.js';
import { E } from '../spec/prelude.js';
import type { ClockAnchor } from '../storage/node-clock.js';
import { clockFileName } from '../storage/set-aside.js';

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
  const file = disk.open(path, 'r');
  try {
    const bytes = Buffer.alloc(fileBytesMax);
    return JSON.parse(bytes.toString('utf8', 0, disk.read(file, bytes, 0, bytes.length, 0)));
  } finally {
    disk.close(file);
  }
};

/** The anchor that the incarnation `life` stored; `undefined` if there is no intact one. */
export const readClockAnchor = (disk: Disk, directory: string, life: number): ClockAnchor | undefined => {
  const json = E.tryCatch(() => readJson(disk, join(directory, clockFileName)), String);
  const file = E.isLeft(json) ? json : fileType.decode(json.right);
  if (file._tag === 'Left' || file.right.checksum !== checksumOf(file.right, life)) return undefined;
  const { boot, zeroUptimeMs, zeroDateMs } = file.right;
  return { boot, zeroUptimeMs, zeroDateMs };
};

/** Replaces the anchor atomically. Throws the system's error. */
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
};
