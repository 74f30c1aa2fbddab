/** Reports the state transfers that a node sends, and the copies that it discards. */
import type { NodeHealth } from '../../refinement/health.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { byteWords } from './byte-words.js';
import type { Log } from './events.js';

/** How far a transfer is. */
export interface TransferProgress {
  readonly doneBytes: number;
  /** The cached replies and the store's quota usage, which overstates small keys. Absent without a quota. */
  readonly totalBytes?: number | undefined;
  /** Whether clients write so fast that the receiver needs the whole state again. */
  readonly isOutrun: boolean;
}

/** The progress of a transfer from a store of `usedBytes`. */
export const progressOf = (
  { doneBytes, isOutrun, headBytes = 0 }: TransferProgress & { readonly headBytes?: number | undefined },
  usedBytes: number | undefined,
): TransferProgress => ({
  doneBytes,
  totalBytes: usedBytes === undefined ? undefined : Math.max(headBytes + usedBytes, doneBytes),
  isOutrun,
});

/** Such as `12.0 MiB of up to 60.0 MiB`. */
export const transferWords = ({ doneBytes, totalBytes, isOutrun }: TransferProgress): string => {
  const words = byteWords(doneBytes) + (totalBytes === undefined ? '' : ` of up to ${byteWords(totalBytes)}`);
  return isOutrun ? `${words}; writes outrun the transfer: slow them down, or raise retainBytesMax` : words;
};

/** Five seconds on a real node. */
const looksPerLine = 25;

/** Returns the function to call with each new health. */
export const watchTransfers = (log: Log, nameOf: (address: EndPoint) => string): ((health: NodeHealth) => void) => {
  let looks = 0;
  return ({ transfers = [], memory }) => {
    looks = transfers.length === 0 ? 0 : looks + 1;
    if (looks % looksPerLine !== 1) return;
    for (const { to, ...sent } of transfers) {
      const transfer = progressOf(sent, memory?.usedBytes);
      const { doneBytes, totalBytes, isOutrun } = transfer;
      const message = `sending the state to node ${nameOf(to)}: ${transferWords(transfer)}`;
      log(isOutrun ? 'warn' : 'info', 'transfer', { peer: nameOf(to), doneBytes, totalBytes, message });
    }
  };
};

const discardWords = { differs: 'it differs from the original', refused: 'it could not be assembled' } as const;

/** Returns the listener `onCopyDiscarded` of the node `id`. */
export const logDiscardedCopy =
  (log: Log, id: string, nameOf: (address: EndPoint) => string) =>
  (from: EndPoint, reason: keyof typeof discardWords): void => {
    const peer = nameOf(from);
    const message = `node ${id} has discarded a copy of the state of node ${peer}, because ${discardWords[reason]}. It tries again after a pause, with another sender if there is one`;
    log('warn', 'copyDiscarded', { peer, reason, message });
  };
