/**
 * Opens and announces sessions. Each host announces a bound on the session numbers that it issues, and hosts ignore
 * sessions beyond that bound. Otherwise one forged high number could expire all of that host's future sessions
 * (README.md, "open", "announce", "A session is announced before it is used").
 */
import { add, successor } from '../../../src/spec/nat.js';
import type { Packet } from '../../../src/spec/packet.js';
import { type Body, hostsMax, type Message, opensMax, type Session } from '../shared/messages.js';
import { mayOpen } from './roster.js';
import { openerOf, withHorizons } from './sessions.js';
import { type Effect, type HostState, type Peer, packetTo } from './state.js';

const withAt = (numbers: readonly number[], index: number, value: number): readonly number[] =>
  numbers.map((number, i) => (i === index ? value : number));

/** Whether this host has received an announcement that covers the session's number. */
export const isAnnounced = ({ bounds }: HostState, session: Session): boolean => {
  const bound = bounds[openerOf(session)];
  return bound !== undefined && Math.floor(session.number / hostsMax) < bound;
};

/** The lowest session count (`number div 256`) that this host has not issued and that has not expired. */
const nextCount = ({ counts, horizons, index }: HostState): number => {
  const horizon = horizons[index] ?? 0;
  return horizon <= index ? counts.opened : Math.max(counts.opened, Math.ceil((horizon - index) / hostsMax));
};

/** Opens a session for any client, and raises this host's bound if few announced numbers remain. */
export const processOpen = (s: HostState, { source, message }: Packet<Message<'open'>>, now: number): Effect => {
  const { index } = s;
  if (!mayOpen(s)) return { state: s, sends: [] };
  const { sessionsAnnounced } = s.constants.configuration.parameters;
  const count = nextCount(s);
  // Not simulated: a run is too small to reach this limit.
  if (count >= opensMax) return { state: s, sends: [] };
  const few = count + Math.floor(sessionsAnnounced / 2) >= (s.bounds[index] ?? 0);
  const session = { number: add(count * hostsMax, index), nonce: message.nonce };
  return {
    state: {
      ...s,
      bounds: few ? withAt(s.bounds, index, add(count, sessionsAnnounced)) : s.bounds,
      counts: { ...s.counts, opened: successor(count) },
    },
    sends: [packetTo(s, source, { tag: 'opened', session, time: now })],
  };
};

/** The pending announcement for a peer, or `undefined` if the latest was already sent. */
export const announcementTo = (
  { bounds, horizons, index }: HostState,
  to: number,
  { announced, warned }: Peer,
): Extract<Body, { tag: 'announce' }> | undefined => {
  const [bound, horizon] = [bounds[index] ?? 0, horizons[to] ?? 0];
  return announced < bound || warned < horizon ? { tag: 'announce', bound, horizon } : undefined;
};

/** Applies an announcement from the host with index `from`. */
export const heard = (s: HostState, from: number, bound: number, horizon: number): HostState => {
  const { index } = s;
  const bounds = bound > (s.bounds[from] ?? 0) ? withAt(s.bounds, from, bound) : s.bounds;
  const next = { ...s, bounds };
  return horizon > (s.horizons[index] ?? 0) ? withHorizons(next, withAt(s.horizons, index, horizon)) : next;
};
