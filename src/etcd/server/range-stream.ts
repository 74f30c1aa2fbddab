/** KV.RangeStream: the response of a Range, divided into messages that a client can process one at a time. */
import { codes, EtcdError } from '../api/errors.js';
import { rangeStreamField, sortOrders, sortTargets } from '../api/messages.js';
import { nested } from '../api/protobuf.js';
import type { Part, Parts } from '../api/slices.js';
import { operationIn } from '../api/validate.js';
import type { Response } from '../gateway/watch-stream.js';
import type { ClusterInfo } from './cluster.js';

/** Only a message with a single part is larger. That stays below gRPC's default limit of 4 MiB. */
const messageBytesMax = 2 ** 20;

const customOrder = new EtcdError(codes.unimplemented, 'RangeStream does not support custom sort orders');
const revisionFilter = new EtcdError(codes.unimplemented, 'RangeStream does not support revision filters');

/** Throws an `EtcdError` for a request that etcd refuses to stream. */
export const checkRangeStream = (request: Uint8Array): void => {
  const { range } = operationIn('range', request);
  if (range === undefined) return;
  const isByKey = range.sortOrder === sortOrders.ascend && sortTargets[range.sortTarget] === 'key';
  if (range.sortOrder !== sortOrders.none && !isByKey) throw customOrder;
  if (range.minModRevision || range.maxModRevision || range.minCreateRevision || range.maxCreateRevision)
    throw revisionFilter;
};

/** The messages of a response. As in etcd, only the last has the header, `more` and `count`. */
export const rangeMessages = ({ revision, body }: Response<Parts>, info: ClusterInfo): readonly Parts[] => {
  const messages: Parts[] = [];
  const parts: Part[] = [];
  let bytes = 0;
  for (const part of body) {
    if (bytes > 0 && bytes + part.length > messageBytesMax) {
      messages.push(parts.splice(0));
      bytes = 0;
    }
    parts.push(part);
    bytes += part.length;
  }
  messages.push(info.withHeader({ revision, body: parts }));
  return messages.map((message) => nested(rangeStreamField, message));
};
