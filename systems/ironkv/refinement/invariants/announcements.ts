/** Only announced sessions are used or expired (README.md, "A session is announced before it is used"). */
import type { Evidence } from '../../../../src/refinement/cluster/cluster.js';
import type { HostState } from '../../protocol/protocol.js';
import { hostsMax } from '../../shared/messages.js';
import type { KvCluster } from '../history/history.js';
import {
  type InFlight,
  type Invariant,
  indexOf,
  inFlight,
  inFlightBetween,
  invariant,
  isGoneFor,
  knowledgeIn,
  newlySent,
  statesOf,
} from './form.js';

/**
 * An opener's bound for its own sessions. A nonexistent opener has announced nothing. A host that has not yet learned
 * that it joined will start with the configured bound.
 */
const ownBound = (cluster: KvCluster, opener: number): number => {
  const state = statesOf(cluster)[opener];
  return state === undefined ? Number.NEGATIVE_INFINITY : (state.bounds[opener] ?? firstBound(state));
};

const firstBound = ({ constants }: HostState): number => constants.configuration.parameters.sessionsAnnounced;

const numberDefect = (cluster: KvCluster, place: string, number: number): Evidence => {
  const bound = ownBound(cluster, number % hostsMax);
  return Math.floor(number / hostsMax) < bound ? undefined : { place, number, bound };
};

/** Checks that a horizon expires only announced sessions: it is at most one above the highest announced number. */
const horizonDefect = (cluster: KvCluster, place: string, opener: number, horizon: number): Evidence => {
  const bound = ownBound(cluster, opener);
  const highest = (bound - 1) * hostsMax + opener;
  return horizon <= highest + 1 ? undefined : { place, opener, horizon, bound };
};

function* bodyDefects(cluster: KvCluster, { from, to, seqno, body }: InFlight): Iterable<Evidence> {
  const place = `${from} to ${to}, ${seqno}`;
  for (const { session } of knowledgeIn(body)) yield numberDefect(cluster, place, session.number);
  if (body.tag === 'announce') yield horizonDefect(cluster, place, to, body.horizon);
  if (!('horizons' in body)) return;
  for (const [opener, horizon] of body.horizons.entries()) yield horizonDefect(cluster, place, opener, horizon);
}

function* stateDefects(cluster: KvCluster, state: HostState, sessions: Iterable<string>): Iterable<Evidence> {
  const index = indexOf(cluster, state);
  const place = `host ${index}`;
  for (const text of sessions) {
    const entry = state.sessions.get(text);
    if (entry !== undefined) yield numberDefect(cluster, place, entry.session.number);
  }
  for (const [opener, horizon] of state.horizons.entries()) yield horizonDefect(cluster, place, opener, horizon);
  const [{ opened }, bound] = [state.counts, ownBound(cluster, index)];
  if (opened > bound) yield { place, opened, bound };
}

// Checking only the changes is enough: bounds only grow, so a session that was announced stays announced.
export const sessionsAreAnnounced: Invariant = invariant(
  'SessionsAreAnnounced',
  'README.md, "A session is announced before it is used"',
  function* (cluster) {
    for (const state of statesOf(cluster)) yield* stateDefects(cluster, state, state.sessions.keys());
    for (const flight of inFlight(cluster)) yield* bodyDefects(cluster, flight);
  },
  function* (cluster, change) {
    yield* stateDefects(cluster, change.after, change.after.sessions.diff(change.before.sessions));
    for (const flight of newlySent(cluster, change)) yield* bodyDefects(cluster, flight);
  },
);

/** Checks one host's announcements to another against those that have arrived or are in flight. */
const announcementDefect = (cluster: KvCluster, opener: HostState, to: HostState): Evidence => {
  const [from, index] = [indexOf(cluster, opener), indexOf(cluster, to)];
  // A host that has left opens no more sessions.
  if (isGoneFor(to, from)) return undefined;
  const own = ownBound(cluster, from);
  const heard = to.bounds[from] ?? firstBound(to);
  const { announced, warned } = opener.peers.get(index) ?? { announced: 0, warned: 0 };
  if (heard > own || announced > own || warned > (opener.horizons[index] ?? 0))
    return { opener: from, to: index, own, heard, announced, warned };
  let [bound, horizon] = [heard, to.horizons[index] ?? 0];
  if (bound >= announced && horizon >= warned) return undefined;
  for (const { body } of inFlightBetween(cluster, opener, to)) {
    if (body.tag !== 'announce') continue;
    [bound, horizon] = [Math.max(bound, body.bound), Math.max(horizon, body.horizon)];
  }
  return bound >= announced && horizon >= warned
    ? undefined
    : { opener: from, to: index, announced, warned, bound, horizon };
};

export const boundsAreAnnounced: Invariant = invariant(
  'BoundsAreAnnounced',
  'README.md, "announce"',
  function* (cluster) {
    const states = statesOf(cluster);
    for (const opener of states)
      for (const to of states) if (to !== opener) yield announcementDefect(cluster, opener, to);
  },
  function* (cluster, { before, after }) {
    if (before.bounds === after.bounds && before.peers === after.peers) return;
    for (const other of statesOf(cluster)) {
      if (other === after) continue;
      yield announcementDefect(cluster, after, other);
      yield announcementDefect(cluster, other, after);
    }
  },
);
