/** The bound on an engine's tables of requests and reads (README.md, "Admission"). Hosts have their own copy. */
import type { Request } from '../shared/messages.js';
import type { ServiceReplica } from './state.js';

/**
 * Whether a table with `count` entries has no room for a value of `length` bytes. Only the count bounds short values,
 * so that long ones cannot keep them out. `bytesOf` totals the table's values, and is called only for a long value.
 */
export const isTableFull = <S extends Pick<ServiceReplica, 'constants'>>(
  s: S,
  count: number,
  length: number,
  bytesOf: (s: S) => number,
): boolean => {
  const { requestsHeldMax, heldBytesMax } = s.constants.configuration.parameters;
  return count >= requestsHeldMax || (length * requestsHeldMax > heldBytesMax && bytesOf(s) >= heldBytesMax);
};

/** The bytes that a request counts in such a table. */
export const heldBytesOf = (r: Request): number => {
  if (r.tag === 'execute') return r.value.length;
  return r.tag === 'upgrade' ? (r.bytes?.length ?? 0) : 0;
};
