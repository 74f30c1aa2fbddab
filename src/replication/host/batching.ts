/** How many queued requests go into one batch. */
import { endPointExtraBytes } from '../../network/codec/packed-endpoint.js';
import type { ServiceParameters } from '../shared/configuration.js';
import { type Request, wireMax } from '../shared/messages.js';
import { bytesOfRequest } from './capacity.js';
import type { PositionQueue } from './position-queue.js';

// The encoding overhead of a batch (stamp and list length), and of a request (tag, client and four numbers).
const listBytesMax = 13;
const requestBytesMax = 57;
const numberBytesMax = 9;

// Not simulated: Raft's runs miss the `change` case, because Raft never batches a membership change. IronRSM does.
/** The extra bytes of a request's host names and IPv6 addresses. */
const addressExtraBytes = (request: Request): number => {
  if ('client' in request) return endPointExtraBytes(request.client);
  if (request.tag !== 'change') return 0;
  const { add: added, remove } = request;
  return (added === null ? 0 : endPointExtraBytes(added.address)) + (remove === null ? 0 : endPointExtraBytes(remove));
};

/** The extra bytes of a public key. `requestBytesMax` already leaves 32 bytes for the opener of an `open`. */
const keyExtraBytes = (request: Request): number => {
  if (request.tag === 'open') return Math.max(0, Buffer.byteLength(request.opener) - 32);
  // Not simulated: Raft batches no membership change; IronRSM does.
  return request.tag === 'change' && request.add !== null ? Buffer.byteLength(request.add.key) : 0;
};

/**
 * How many of the oldest requests are certain to fit into one batch, with `reservedBytes` to spare. The first request
 * always counts, even if it is too large.
 */
export const fittingCount = (
  queue: PositionQueue<Request>,
  { batchRequestsMax, batchBytesMax }: ServiceParameters,
  reservedBytes = 0,
): number => {
  const countMax = Math.min(queue.length, batchRequestsMax, wireMax.batchRequests);
  let bytes = listBytesMax + reservedBytes;
  for (let count = 0; count < countMax; count++) {
    const request = queue.at(queue.first + count) as Request;
    bytes += requestBytesMax + bytesOfRequest(request) + addressExtraBytes(request) + keyExtraBytes(request);
    if (request.tag === 'upgrade') bytes += numberBytesMax * (request.values?.length ?? 0);
    if (bytes > batchBytesMax && count > 0) return count;
  }
  return countMax;
};
