/** The disk that a benchmark of durable nodes uses. */
import { statfsSync } from 'node:fs';

/** File system names by Linux's magic number. */
const names: Readonly<Record<number, string>> = {
  61267: 'ext4',
  2035054128: 'overlayfs',
  16914836: 'tmpfs',
  2435016766: 'btrfs',
  1481003842: 'xfs',
  801189825: 'zfs',
  26985: 'nfs',
};

/** Puts durable nodes in the working directory, since the temporary one may be in memory. Reports the file system. */
export const diskOf = (durable: boolean) => {
  if (!durable) return { cluster: {}, fields: {} };
  const within = process.cwd();
  const { type } = statfsSync(within);
  return {
    cluster: { durable, within },
    fields: { durable, fileSystem: names[type] ?? `0x${type.toString(16)}` },
  };
};
