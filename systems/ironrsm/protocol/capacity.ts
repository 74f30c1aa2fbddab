/** Capacity checks for the tables of requests and reads (README.md, "Hold" and "read"). */

import { sumOver } from '../../../src/protocol/maps/sum-over.js';
import { heldBytesOf, isTableFull } from '../../../src/replication/protocol/capacity.js';
import type { Request } from '../shared/messages.js';
import type { Read, Replica, RequestKey } from './state.js';

const bytesIn = {
  fresh: sumOver<RequestKey, Request>(heldBytesOf),
  waiting: sumOver<RequestKey, Request>(heldBytesOf),
  queue: sumOver<number, Request>(heldBytesOf),
  reads: sumOver<number, Read>(({ value }) => value.length),
};

const heldBytes = ({ election: e }: Replica): number => bytesIn.fresh(e.fresh) + bytesIn.waiting(e.waiting);
const queueBytes = ({ proposer }: Replica): number => bytesIn.queue(proposer.queue.items);
const readBytes = ({ reads }: Replica): number => bytesIn.reads(reads.queue.items);

/** Whether `fresh` and `waiting` together have no room for `r`. */
export const isElectionFull = (s: Replica, r: Request): boolean =>
  isTableFull(s, s.election.fresh.size + s.election.waiting.size, heldBytesOf(r), heldBytes);

/** Whether the proposer's queue has no room for `r`. */
export const isQueueFull = (s: Replica, r: Request): boolean =>
  isTableFull(s, s.proposer.queue.next - s.proposer.queue.first, heldBytesOf(r), queueBytes);

/** Whether the queue of reads has no room for one with this value. */
export const areReadsFull = (s: Replica, value: Uint8Array): boolean =>
  isTableFull(s, s.reads.queue.next - s.reads.queue.first, value.length, readBytes);
