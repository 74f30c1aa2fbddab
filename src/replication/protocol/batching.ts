/** How many queued requests go into one batch. */
import { endPointExtraBytes } from '../../network/codec/packed-endpoint.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { ServiceParameters } from '../shared/configuration.js';
import type { Request } from '../shared/messages.js';
import type { Queue } from './queue.js';

/** Upper bounds on the encoded size of a batch without its requests, and of a request without its value. */
const emptyBatchBytesMax = 16;
const emptyRequestBytesMax = 64;
const natBytesMax = 9;

/** The endpoints in a request. `emptyRequestBytesMax` allows for IPv4 ones only. */
const endPointsIn = (r: Request | undefined): readonly EndPoint[] => {
  // Not simulated: Raft batches no membership change; IronRSM does.
  if (r?.tag === 'change') return [r.add?.address, r.remove].flatMap((e) => e ?? []);
  return r !== undefined && 'client' in r ? [r.client] : [];
};

/** The bytes of a request's public key that `emptyRequestBytesMax` does not cover. */
const keyBytesIn = (r: Request | undefined): number => {
  // Not simulated: Raft batches no membership change; IronRSM does.
  if (r?.tag === 'change') return Buffer.byteLength(r.add?.key ?? '');
  return r?.tag === 'open' ? Math.max(0, Buffer.byteLength(r.opener) - 32) : 0;
};

/**
 * How many of the oldest requests are certain to fit into one batch, with `reservedBytes` to spare. The first request
 * always counts, even if it is too large.
 */
export const fittingCount = (
  q: Queue<Request>,
  { batchRequestsMax, batchBytesMax }: ServiceParameters,
  reservedBytes = 0,
): number => {
  const countMax = Math.min(q.next - q.first, batchRequestsMax);
  let bytes = emptyBatchBytesMax + reservedBytes;
  for (let count = 0; count < countMax; count++) {
    const r = q.items.get(q.first + count);
    bytes += emptyRequestBytesMax + (r?.tag === 'execute' ? r.value.length : 0) + keyBytesIn(r);
    for (const e of endPointsIn(r)) bytes += endPointExtraBytes(e);
    if (r?.tag === 'upgrade' && r.values !== undefined) bytes += r.values.length * natBytesMax + (r.bytes?.length ?? 0);
    if (bytes > batchBytesMax && count > 0) return count;
  }
  return countMax;
};
