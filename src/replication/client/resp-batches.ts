/**
 * Decides which commands from different Redis connections can share one request (README.md, "The gateway of the Redis
 * protocol").
 */
import type { Fence, SendBatch } from '../../client/shared-requests.js';
import { isRead } from '../../key-value/commands.js';
import type { RespStore } from '../../redis/store.js';
import { type KvOperation, operationCodec } from '../shared/applications/kv.js';
import type { Outcome } from './outcome.js';
import type { Asked } from './pending.js';

/** A longer command or value gains little from sharing, and would delay the others. */
const sharedBytesMax = 4096;

/** Sends writes together. Each has a short reply, so no write can make the combined reply too large. */
const writes: SendBatch<Asked, Outcome> = (session, members) => {
  for (const { asked, settle } of members) session.request(asked, settle);
};

/**
 * Sends reads together. Values may have grown since `batchFor` checked their sizes, so the combined reply may be too
 * large to send or to cache. A read that fails is therefore resent alone, unless it has used up its timeout.
 */
const reads: SendBatch<Asked, Outcome> = (session, members) => {
  for (const { asked, settle, sendAlone } of members) {
    session.request(asked, (outcome) => {
      const hasWaited = outcome.tag === 'failed' && (outcome.error.tag === 'Timeout' || outcome.error.tag === 'NoRoom');
      if (outcome.tag === 'reply' || hasWaited) settle(outcome);
      else sendAlone();
    });
  }
};

/** The batch that a command of this many bytes may join. Reads have their own, which bypasses the log. */
export const batchFor = (
  command: KvOperation,
  bytes: number,
  sizeOf: RespStore['sizeOf'],
): SendBatch<Asked, Outcome> | undefined => {
  if (!('key' in command) || bytes > sharedBytesMax) return undefined;
  if (command.tag === 'get' && (sizeOf(command.key) ?? 0) > sharedBytesMax) return undefined;
  return isRead(command) ? reads : writes;
};

/**
 * A harmless read that goes through the log, for use after a request has timed out. Once the read has executed, no
 * earlier request of the same session can execute.
 */
export const logFence = (): Fence<Asked, Outcome> => ({
  asked: operationCodec.encode({ tag: 'length', key: new Uint8Array() }),
  isAbandoned: (outcome) => outcome.tag === 'failed' && outcome.error.tag === 'Timeout',
});
