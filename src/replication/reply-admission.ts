/**
 * Rate-limits the key-value requests of UDP clients by the estimated size of their replies. A batch executes in one
 * step, so twenty short requests could otherwise build a gigabyte of replies and copies at once. Clients retry a
 * dropped request.
 */

import { partBytesMaxOf } from '../key-value/byte-range.js';
import { rangeIn } from '../key-value/commands.js';
import { BytesMap } from '../protocol/maps/bytes-map.js';
import { E } from '../spec/prelude.js';
import { type KvState, operationCodec, stateKey } from './shared/applications/kv.js';
import { scanOf } from './shared/applications/kv-scan.js';
import { parted, type ServiceMessage, wireMax } from './shared/messages.js';

const smallBytesMax = 16 * 1024;

/** From this `queueBytes` on, a node has enough memory to skip the rate limit, which decodes each request again. */
const ampleQueueBytes = 64 * 2 ** 20;

/** The interval at which a bucket drains, normally by `queueBytes`. */
const periodMs = 100;

/** Buckets drain slower by this factor while the replies cached for retries exceed four times `queueBytes`. */
const crowdedFactor = 8;

const replyBytesOf = ({ values }: KvState, request: Uint8Array): number => {
  let bytes = 0;
  for (const encoded of parted(request)) {
    const operation = operationCodec.decode(encoded);
    if (bytes >= wireMax.valueBytes) break;
    if (E.isLeft(operation)) continue;
    if (operation.right.tag === 'keys') for (const key of scanOf(values, operation.right).keys) bytes += key.length;
    for (const command of 'commands' in operation.right ? operation.right.commands : [operation.right])
      if (command.tag === 'get')
        bytes += Math.min(
          BytesMap.sizeAt(values, stateKey(command.key))?.length ?? 0,
          partBytesMaxOf(rangeIn(command)),
        );
  }
  return Math.min(bytes, wireMax.valueBytes);
};

/** Admits bytes while it is below its limit. It drains by a timer, which does not advance during a long step. */
const leakyBucket = (bytesMax: number, drained: () => number): ((bytes: number) => boolean) => {
  let level = 0;
  const drain = (): void => {
    level = Math.max(0, level - drained());
    if (level > 0) setTimeout(drain, periodMs).unref();
  };
  return (bytes) => {
    if (level >= bytesMax) return false;
    if (level === 0) setTimeout(drain, periodMs).unref();
    level += bytes;
    return true;
  };
};

/** Returns the test of whether a message may enter the inbox. `executed` reads the replica's latest state. */
export const replyAdmission = (
  executed: () => { readonly app: unknown; readonly replyBytes: number },
  queueBytes: number,
): ((message: ServiceMessage) => boolean) => {
  const drained = (): number => queueBytes / (executed().replyBytes > 4 * queueBytes ? crowdedFactor : 1);
  // Large replies have their own bucket, so that one of them does not block medium-sized ones while it drains.
  const [medium, large] = [leakyBucket(queueBytes, drained), leakyBucket(queueBytes / 2, drained)];
  return (message) => {
    if ((message.tag !== 'request' && message.tag !== 'read') || queueBytes >= ampleQueueBytes) return true;
    const bytes = replyBytesOf(executed().app as KvState, message.value);
    if (4 * bytes > queueBytes) return large(bytes);
    // A host spreads smaller reads over its steps, and a dropped one would return through the log.
    return message.tag === 'read' || bytes <= smallBytesMax || medium(bytes);
  };
};
