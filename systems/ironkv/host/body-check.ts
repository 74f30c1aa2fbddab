/**
 * Which bodies a host takes from a peer: what no host sends that follows README.md, and what is not what was sent, is
 * refused before it changes anything.
 */
import { unreachable } from '../../../src/spec/prelude.js';
import { type Delegate, digestOf } from '../shared/delegate.js';
import type { Body } from '../shared/messages.js';
import type { Cluster } from './cluster.js';
import type { Custody } from './custody.js';
import type { Members } from './members.js';

const isBelow = (a: Uint8Array, b: Uint8Array | null): boolean => b === null || Buffer.compare(a, b) < 0;

/** Whether all lengths are within the limits, and the bytes in order: the lower bound, the keys, the upper bound. */
const isOrderly = ({ lo, hi, pairs, ttls }: Delegate, { parameters }: Cluster): boolean => {
  const { keyBytesMax, valueBytesMax } = parameters;
  if (lo.length > keyBytesMax || (hi !== null && hi.length > keyBytesMax) || !isBelow(lo, hi)) return false;
  // Each TTL is that of a pair of its own.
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

/** What tells right bodies from wrong ones. */
export interface Standards {
  readonly cluster: Cluster;
  readonly custody: Custody;
  readonly members: Members;
}

/** Whether the next body of the stream of the peer at `sender` may be accepted. Costs what the body carries. */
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
