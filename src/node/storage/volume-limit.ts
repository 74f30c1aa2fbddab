/** The limit on a store that follows from its volume. */
import { directoryQuotas } from './checkpoint-policy.js';

/**
 * Such a limit is two bytes above a multiple of this. The quota is all that the log and the nodes' reports keep, and
 * these bytes tell its cause.
 */
const stepBytes = 2 ** 16;

export const asVolumeLimit = (bytes: number): number => Math.floor(bytes / stepBytes) * stepBytes + 2;
export const isVolumeLimit = (bytes: number): boolean => bytes % stepBytes === 2;

/**
 * The store whose files fit into `roomBytes`. Each change is an entry of the log, so the `previous` limit stays while
 * it is close.
 */
export const limitFor = (roomBytes: number, previous?: number): number => {
  const bytes = roomBytes / directoryQuotas.inTransfer;
  const isClose = previous !== undefined && bytes > (15 / 16) * previous && bytes < (9 / 8) * previous;
  return isClose ? previous : asVolumeLimit(bytes);
};
