/** Which commands of a Redis gateway's connections share a request (README.md, "The gateway of the Redis protocol"). */
import type { Fence, SendBatch } from '../../client/shared-requests.js';
import { isRead } from '../../key-value/commands.js';
import type { RespStore } from '../../redis/store.js';
import { type KvOperation, operationCodec } from '../shared/applications/kv.js';
import type { Outcome } from './outcome.js';
import type { Asked } from './pending.js';

/** A longer command or value gains little from sharing, and would delay the others. */
const sharedBytesMax = 4096;

/** The reply to a write on one key is always short, so one write cannot make the request fail. */
const writes: SendBatch<Asked, Outcome> = (session, members) => {
  for (const { asked, settle } of members) session.request(asked, settle);
};

/** Values may have grown since they were sized, until the replies no longer fit in one message or are not kept. */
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

/** A read through the log. Once it has executed, no earlier request of its session can. */
export const logFence = (): Fence<Asked, Outcome> => ({
  asked: operationCodec.encode({ tag: 'length', key: new Uint8Array() }),
  isAbandoned: (outcome) => outcome.tag === 'failed' && outcome.error.tag === 'Timeout',
});
