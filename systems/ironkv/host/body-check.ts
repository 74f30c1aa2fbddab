/**
 * Validates bodies from peers before they have any effect. The digest covers a piece's range, pairs and TTLs. Session
 * records and announcements are accepted as they are.
 */
import { unreachable } from '../../../src/spec/prelude.js';
import { type Delegate, digestOf } from '../shared/delegate.js';
import type { Body } from '../shared/messages.js';
import type { Cluster } from './cluster.js';
import type { Custody } from './custody.js';
import type { Members } from './members.js';

const isBelow = (a: Uint8Array, b: Uint8Array | null): boolean => b === null || Buffer.compare(a, b) < 0;

/** Whether all lengths are within the limits, and the lower bound, keys and upper bound are in order. */
const isOrderly = ({ lo, hi, pairs, ttls }: Delegate, { parameters }: Cluster): boolean => {
  const { keyBytesMax, valueBytesMax } = parameters;
  if (lo.length > keyBytesMax || (hi !== null && hi.length > keyBytesMax) || !isBelow(lo, hi)) return false;
  // Each TTL must refer to a distinct, existing pair.
  for (let i = 0, above = -1; i < ttls.length; i++) {
    const { pair } = ttls[i] as (typeof ttls)[number];
    if (pair <= above || pair >= pairs.length) return false;
    above = pair;
  }
  const [first] = pairs;
  if (first === undefined) return true;
  if (isBelow(first.key, lo)) return false;
  return pairs.every(({ key, value }, at) => {
    const next = pairs[at + 1];
    return (
      key.length <= keyBytesMax && value.length <= valueBytesMax && isBelow(key, next === undefined ? hi : next.key)
    );
  });
};

/** The state needed to validate a body. */
export interface Standards {
  readonly cluster: Cluster;
  readonly custody: Custody;
  readonly members: Members;
}

/** Whether the next body from the peer at `sender` is valid. The cost does not depend on the table's size. */
export const isAcceptable = (sender: number, body: Body, { cluster, custody, members }: Standards): boolean => {
  switch (body.tag) {
    case 'announce':
      return true;
    case 'introduce':
      return members.isRightList(body) && body.roster.hosts[sender]?.standing !== 'left';
    case 'farewell':
      return members.isRightFarewell(sender, body);
    case 'inform':
      return members.isAsMany(sender, body.horizons.length);
    case 'settle':
      return custody.isRight(sender, body);
    case 'delegate':
      return (
        members.isAsMany(sender, body.horizons.length) && isOrderly(body, cluster) && digestOf(body) === body.digest
      );
    default:
      return unreachable(body);
  }
};
