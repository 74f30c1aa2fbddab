/** Logs a store's memory quota, the node that determines it, and when it is reached. */
import type { QuotaStatus } from '../../node/memory-quota.js';
import { isVolumeLimit } from '../../node/storage/volume-limit.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { byteWords } from './byte-words.js';
import type { Log } from './events.js';

/** A store that stays close to its quota is reported once, until it falls below this share. */
const freedShare = 0.85;

/** How to get room in a store whose quota is `limitBytes`. */
export const quotaAdvice = (limitBytes: number, setBy?: string): string =>
  isVolumeLimit(limitBytes)
    ? `delete data, or free or add space on ${setBy === undefined ? 'the fullest volume' : `the volume of node ${setBy}`}`
    : 'delete data, or raise the quota with more memory or --max-memory';

/** Returns the function to call with each new status. */
export const watchQuota = (log: Log, nameOf: (address: EndPoint) => string): ((quota: QuotaStatus) => void) => {
  let logged = '';
  let wasReached = false;
  return ({ limitBytes, usedBytes, isReached, lowest }) => {
    if (lowest !== undefined && logged !== `${limitBytes} ${lowest.node}`) {
      logged = `${limitBytes} ${lowest.node}`;
      const setBy = nameOf(lowest.node);
      const isRaised = limitBytes > lowest.bytes;
      const reason = isRaised
        ? `because the store already holds data. The memory of node ${setBy} is only enough for ${byteWords(lowest.bytes)}: give it a larger heap and container, or set --max-memory`
        : isVolumeLimit(limitBytes)
          ? `a tenth of the space that node ${setBy} has on its volume`
          : `the limit of node ${setBy}`;
      const message = `the memory quota is ${byteWords(limitBytes)}, ${reason}`;
      log(isRaised ? 'warn' : 'info', 'quota', { limitBytes, usedBytes, setBy, message });
    }
    if (wasReached ? isReached || usedBytes > freedShare * limitBytes : !isReached) return;
    wasReached = !wasReached;
    const used = `the store uses ${byteWords(usedBytes)} of its memory quota of ${byteWords(limitBytes)}`;
    if (wasReached) {
      const message = `${used}, and refuses writes that do not fit: ${quotaAdvice(limitBytes, lowest && nameOf(lowest.node))}`;
      log('warn', 'quotaReached', { limitBytes, usedBytes, message });
    } else log('info', 'quotaFreed', { limitBytes, usedBytes, message: `${used}, and has room again` });
  };
};

/** Warns that a joining node is about to copy more than its memory is meant for. */
export const logStoreTooLarge =
  (log: Log) =>
  (usedBytes: number, limitBytes: number): void => {
    const message = isVolumeLimit(limitBytes)
      ? `the store holds ${byteWords(usedBytes)}, but this node's volume is only enough for ${byteWords(limitBytes)}, so it may fill while the node copies the state, and the cluster's quota falls once it has joined: give it a volume of ten times the quota`
      : `the store holds ${byteWords(usedBytes)}, but this node's memory is only enough for ${byteWords(limitBytes)}, so it may run out while it copies the state, and the cluster's quota may fall once it has joined: restart it with a larger heap and container, or a higher --max-memory`;
    log('warn', 'storeTooLarge', { usedBytes, limitBytes, message });
  };
