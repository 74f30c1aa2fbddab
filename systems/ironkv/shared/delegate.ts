/** The message that carries a piece of a move, and the digest with which the recipient verifies it. */
import { everyTurn, valueDigest } from '../../../src/protocol/maps/value-digest.js';
import type { Body } from './messages.js';

/** A piece of a move: one part of the range that is moving to another host, with its keys and values. */
export type Delegate = Extract<Body, { tag: 'delegate' }>;

/** The digest of a range with its pairs and TTLs. Sender and recipient both compute it (README.md, "Messages"). */
export const digestOf = ({ lo, hi, pairs, ttls }: Pick<Delegate, 'lo' | 'hi' | 'pairs' | 'ttls'>): number =>
  valueDigest([lo, hi, pairs, ttls], everyTurn);

/** A delegate with its digest. */
export const delegateOf = (
  parts: Omit<Delegate, 'tag' | 'digest' | 'ttls'> & Partial<Pick<Delegate, 'ttls'>>,
): Delegate => {
  const { lo, hi, pairs, ttls = [], horizons, sessions } = parts;
  return { tag: 'delegate', lo, hi, pairs, ttls, digest: digestOf({ lo, hi, pairs, ttls }), horizons, sessions };
};
