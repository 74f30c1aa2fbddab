/**
 * Views and suspicion (README.md, "heartbeat", "checkViewTimeout", "checkSuspicions"; IronFleet, SOSP 2015, section
 * 4.4).
 */

import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import { isOwed, keyOf } from '../../../src/replication/protocol/admission.js';
import { hasRoom } from '../../../src/replication/protocol/sessions.js';
import { outboundAged, positionReported } from '../../../src/replication/protocol/transfer.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { add } from '../../../src/spec/nat.js';
import { Ord } from '../../../src/spec/prelude.js';
import {
  type Ballot,
  ballotOrd,
  configurationOf,
  isOfClient,
  type Message,
  type Request,
  seqnoAfter,
} from '../shared/messages.js';
import { isElectionFull } from './capacity.js';
import { isCurrent } from './configurations.js';
import {
  acceptorWith,
  addressOf,
  type Constants,
  type Effect,
  type Election,
  indexOf,
  membershipOf,
  nothing,
  packetTo,
  quorumOf,
  type Replica,
  type RequestKey,
  timersWith,
  withRoles,
} from './state.js';

export { keyOf };

type Requests = PersistentMap<RequestKey, Request>;

/** Whether `a` lies before `b`. */
export const ballotBefore = Ord.lt(ballotOrd);

/** Merges two tables. For equal keys, `from` wins. */
export const merged = (into: Requests, from: Requests): Requests => {
  if (from.size === 0) return into;
  return into.withMutations((draft) => {
    for (const [key, r] of from) draft.set(key, r);
  });
};

/** Whether `held` is the request `r`, or has the same key and a higher seqno. */
const covers = (held: Request | undefined, r: Request): boolean =>
  held !== undefined && (r.tag !== 'execute' || (held.tag === 'execute' && held.seqno >= r.seqno));

/** Whether the replica already holds the request, or has no room for it. */
export const heldOrFull = (s: Replica, key: RequestKey, r: Request): boolean =>
  covers(s.election.fresh.get(key), r) || covers(s.election.waiting.get(key), r) || isElectionFull(s, r);

/** Copies `e` with these tables, field by field for the same reason as `withRoles`. */
export const withHeld = (e: Election, fresh: Requests, waiting: Requests): Election => {
  const { view, suspectors, epochEndMs, epochLengthMs } = e;
  return { view, suspectors, epochEndMs, epochLengthMs, fresh, waiting };
};

/** Releases the requests of an executed batch, whatever their outcomes. */
export const forgetting = (e: Election, executed: readonly Request[], window: number): Election => {
  const without = (table: Requests): Requests => {
    if (table.size === 0) return table;
    return table.withMutations((draft) => {
      for (const r of executed) {
        const key = keyOf(r, window);
        const held = draft.get(key);
        if (held !== undefined && !(held.tag === 'execute' && r.tag === 'execute' && held.seqno > r.seqno))
          draft.delete(key);
      }
    });
  };
  const fresh = without(e.fresh);
  const waiting = without(e.waiting);
  return fresh === e.fresh && waiting === e.waiting ? e : withHeld(e, fresh, waiting);
};

/** Those requests that this replica may yet execute. */
const owed = (s: Replica, table: Requests): Requests => {
  if (table.size === 0) return table;
  return table.withMutations((draft) => {
    for (const [key, r] of table) if (!isOwed(s, r)) draft.delete(key);
  });
};

/** Drops `open` requests while the session table is full, so that they do not depose a working leader. */
const withRoom = (s: Replica, waiting: Requests): Requests => {
  const opens = [...waiting].filter(([, r]) => r.tag === 'open');
  const { opsComplete, machine } = s.executor;
  // If the log is stalled, the leader may be dead, so the requests must still raise suspicion.
  const isStalled = opsComplete === s.timers.opsAtLastCheck;
  if (opens.length === 0 || isStalled) return waiting;
  if (hasRoom(machine.sessions, machine.time, machine.membership.limits)) return waiting;
  return waiting.withMutations((draft) => {
    for (const [key] of opens) draft.delete(key);
  });
};

/** Drops the requests that can no longer execute, from both tables. */
export const owedOnly = (s: Replica): Election => ({
  ...s.election,
  fresh: owed(s, s.election.fresh),
  waiting: owed(s, s.election.waiting),
});

const epochStarted = (e: Election, now: number): Election => ({
  ...e,
  epochEndMs: add(now, e.epochLengthMs),
  waiting: merged(e.waiting, e.fresh),
  fresh: PersistentMap.empty(),
});

const inView = (c: Constants, e: Election, view: Ballot, suspectors: readonly number[], now: number): Election => {
  const { viewTimeoutMs, viewTimeoutMsMax } = c.configuration.parameters;
  const epochLengthMs = Math.min(2 * (e.waiting.size === 0 ? viewTimeoutMs : e.epochLengthMs), viewTimeoutMsMax);
  return epochStarted({ ...e, view, suspectors, epochLengthMs }, now);
};

/** Sets or clears a suspicion. A non-member has index -1, and is ignored. */
const suspecting = (e: Election, index: number, suspicious: boolean): Election => {
  if (index < 0 || e.suspectors.includes(index) === suspicious) return e;
  const others = e.suspectors.filter((i) => i !== index);
  return { ...e, suspectors: suspicious ? [...others, index].sort((a, b) => a - b) : others };
};

const soonHeartbeat = (s: Replica, election: Election, now: number): Replica =>
  withRoles(s, {
    election,
    timers: timersWith(s.timers, { nextHeartbeatMs: now }),
  });

/** Records the log position that a heartbeat reports. */
const positionSeen = (s: Replica, sender: number, opsComplete: number): Replica => {
  const { checkpoints } = s.acceptor;
  const behind = (checkpoints[sender] ?? 0) < opsComplete;
  const transfer = positionReported(s.transfer, addressOf(s, sender), opsComplete);
  if (!behind && transfer === s.transfer) return s;
  return withRoles(s, {
    acceptor: behind ? acceptorWith(s.acceptor, { checkpoints: checkpoints.with(sender, opsComplete) }) : s.acceptor,
    transfer,
  });
};

export const processHeartbeat = (s: Replica, sender: number, m: Message<'heartbeat'>, now: number): Replica => {
  // A heartbeat from an earlier configuration may come from an incarnation whose state is now lost.
  if (configurationOf(m.view) < configurationOf(s.election.view)) return s;
  const seen = positionSeen(s, sender, m.opsComplete);
  const e = s.election;
  const order = ballotOrd.compare(m.view, e.view);
  if (order < 0 || !isCurrent(s, m.view)) return seen;
  if (order === 0) return withRoles(seen, { election: suspecting(e, sender, m.suspicious) });
  return soonHeartbeat(seen, inView(s.constants, e, m.view, m.suspicious ? [sender] : [], now), now);
};

/** The view after `view`: the next proposer, and after the last one the next seqno. */
const viewAfter = (replicas: number, view: Ballot): Ballot =>
  view.proposer + 1 < replicas
    ? { seqno: view.seqno, proposer: view.proposer + 1 }
    : { seqno: seqnoAfter(view.seqno), proposer: 0 };

/** Ends an election epoch. The replica suspects the leader if a request has waited for the whole epoch. */
export const viewTimeoutChecked = (before: Replica, now: number): Effect => {
  const s = withRoles(before, { transfer: outboundAged(before.transfer) });
  const me = indexOf(s);
  const e: Election = { ...s.election, waiting: withRoom(s, owed(s, s.election.waiting)) };
  if (e.waiting.size === 0) {
    const epochLengthMs = s.constants.configuration.parameters.viewTimeoutMs;
    return nothing(withRoles(s, { election: epochStarted({ ...suspecting(e, me, false), epochLengthMs }, now) }));
  }
  return nothing(soonHeartbeat(s, epochStarted(suspecting(e, me, true), now), now));
};

/** The lowest view above `view` that `proposer` is to lead. */
const viewOf = (view: Ballot, proposer: number): Ballot => ({
  seqno: proposer > view.proposer ? view.seqno : seqnoAfter(view.seqno),
  proposer,
});

/** Transfers leadership. The caller checks that this replica leads. Not enabled unless `to` is another member. */
export const handedOver = (s: Replica, now: number, to: number): Effect | undefined => {
  const { members } = membershipOf(s);
  if (members[to] === undefined || to === indexOf(s)) return undefined;
  const view = viewOf(s.election.view, to);
  const clients = new Set<EndPoint>();
  for (const table of [s.election.waiting, s.election.fresh])
    for (const [, r] of table) if (isOfClient(r)) clients.add(r.client);
  return {
    state: soonHeartbeat(s, inView(s.constants, s.election, view, [], now), now),
    sends: [...clients].map((client) => packetTo(s, client, { tag: 'redirect', view })),
  };
};

/** Moves to the next view. Returns `undefined` unless a quorum suspects the current leader. */
export const suspicionsChecked = (s: Replica, now: number): Effect | undefined => {
  const e = s.election;
  if (e.suspectors.length < quorumOf(s)) return undefined;
  const view = viewAfter(membershipOf(s).members.length, e.view);
  return nothing(soonHeartbeat(s, inView(s.constants, e, view, [], now), now));
};
