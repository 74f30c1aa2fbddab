/** What a benchmark of durable nodes writes to. */
import { statfsSync } from 'node:fs';

/** By the number that Linux has for each. */
const names: Readonly<Record<number, string>> = {
  61267: 'ext4',
  2035054128: 'overlayfs',
  16914836: 'tmpfs',
  2435016766: 'btrfs',
  1481003842: 'xfs',
  801189825: 'zfs',
  26985: 'nfs',
};

/** Where durable nodes keep their state, and on what: the working directory, since temporary files may be in memory. */
export const diskOf = (durable: boolean) => {
  if (!durable) return { cluster: {}, fields: {} };
  const within = process.cwd();
  const { type } = statfsSync(within);
  return {
    cluster: { durable, within },
    fields: { durable, fileSystem: names[type] ?? `0x${type.toString(16)}` },
  };
};
