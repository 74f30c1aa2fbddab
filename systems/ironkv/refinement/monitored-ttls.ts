/**
 * Checks the lengths of TTLs, of which a piece's digest says only whether a key has one. This file is trusted, and
 * throws to refuse the step. A TTL that a move shortens deletes a key that its client still relies on.
 */
import type { Transition } from '../../../src/refinement/host/transition.js';
import { type HostState, ironkvProtocol, placeOf, ttlTime, unackedKey } from '../protocol/protocol.js';
import { textOfKey } from '../shared/commands.js';
import type { Delegate } from '../shared/delegate.js';
import type { Body } from '../shared/messages.js';
import type { KvTypes } from './types.js';

type Step = Transition<KvTypes>;

/** Compares a piece with the table that it was cut from or that has taken it in, at the step's time. */
export const checkTtlsLeft = (s: HostState, { step }: Step, { pairs, ttls }: Delegate): void => {
  const now = ttlTime(s, ironkvProtocol.reads(step) ?? 0);
  for (const { pair, leftMs } of ttls) {
    const key = textOfKey(pairs[pair]?.key ?? new Uint8Array());
    const storedMs = Math.max(0, (s.ends.get(key) ?? Infinity) - now);
    if (storedMs !== leftMs)
      throw new Error(`the key ${JSON.stringify(key)} has a TTL of ${storedMs} ms, but of ${leftMs} ms in its piece`);
  }
};

const haveSameTtls = ({ ttls }: Delegate, other: Body | undefined): boolean =>
  other?.tag === 'delegate' &&
  other.ttls.length === ttls.length &&
  ttls.every(({ pair, leftMs }, i) => other.ttls[i]?.pair === pair && other.ttls[i]?.leftMs === leftMs);

/** A piece keeps its TTLs while it is stored, sent again and held. Its cut and its claim are checked separately. */
export const checkTtlsInTransit = ({ before, step, after, sends }: Step): void => {
  for (const { target, message: m } of sends) {
    if (m.tag !== 'deliver' || m.body.tag !== 'delegate') continue;
    const peer = after.roster.hosts.findIndex(({ address }) => address === target);
    if (!haveSameTtls(m.body, after.unacked.get(unackedKey(peer, m.seqno))))
      throw new Error('a piece is sent with other TTLs than it is stored with');
  }
  for (const place of after.unacked.diff(before.unacked)) {
    const was = before.unacked.get(place);
    if (was?.tag === 'delegate' && after.unacked.has(place) && !haveSameTtls(was, after.unacked.get(place)))
      throw new Error('the TTLs of an unacknowledged piece change');
  }
  const arrived = step.tag === 'deliver' ? step.packet.message : undefined;
  for (const place of after.held.diff(before.held)) {
    const piece = after.held.get(place);
    const source = before.held.get(place) ?? (arrived?.seqno === placeOf(place).seqno ? arrived.body : undefined);
    if (piece !== undefined && !haveSameTtls(piece, source))
      throw new Error('a piece is held with other TTLs than it arrived with');
  }
};

/** Besides the keys that it `mayChange`, a step may only lengthen TTLs, as it does after a leap of the clock. */
export const checkTtlsKept = ({ before, after }: Step, mayChange: (key: string) => boolean): void => {
  if ((after.pausedMs ?? 0) < (before.pausedMs ?? 0)) throw new Error('a pause counts toward the TTLs again');
  if (before.ends === after.ends) return;
  for (const key of after.ends.diff(before.ends))
    if ((after.ends.get(key) ?? Infinity) < (before.ends.get(key) ?? 0) && !mayChange(key))
      throw new Error(`the TTL of the key ${JSON.stringify(key)} is shortened without a command`);
};
