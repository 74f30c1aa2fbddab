/** The inverse of the abstraction function, for the library's host parts. */
import { InboundState } from '../host/inbound-state.js';
import type { ServiceRoles } from '../host/service-host.js';
import type { Machine } from '../protocol/machine.js';
import { itemsOf } from '../protocol/queue.js';
import type { Inbound, ServiceReplica } from '../protocol/state.js';
import type { SessionsRecord } from '../shared/messages.js';

/** The entries in the order of their keys. */
export const ascending = <V>(entries: Iterable<readonly [number, V]>): (readonly [number, V])[] =>
  [...entries].sort(([a], [b]) => a - b);

/** Copies entries into a host's map. */
export const fill = <K, V>(native: { set(key: K, value: V): void }, entries: Iterable<readonly [K, V]>): void => {
  for (const [key, value] of entries) native.set(key, value);
};

/** The sessions in the form of a state transfer. */
const recordOf = ({ time, sessions, membership }: Machine): SessionsRecord => ({
  time,
  uses: sessions.uses,
  nextSession: sessions.nextSession,
  sessions: ascending(sessions.live).map(([id, session]) => ({ id, ...session })),
  done: [...sessions.done.values()],
  first: sessions.ended.first,
  ended: itemsOf(sessions.ended),
  membership,
});

const inboundOf = ({ supplier, opn, at, sessions, app, fresh, tries, offset }: Inbound): InboundState => {
  const inbound = new InboundState(supplier, opn, app);
  fill(inbound.sessions, ascending(sessions));
  return Object.assign(inbound, { at, fresh, tries, offset });
};

const restoreExecutor = ({ executor }: ServiceRoles, { executor: e }: ServiceReplica): void => {
  executor.install({ opn: e.opsComplete, app: e.machine.app, sessions: recordOf(e.machine) });
  executor.decided = e.decided ?? undefined;
  fill(executor.log, e.log);
  executor.logStart = e.logStart;
  executor.logBytes = e.logBytes;
  executor.trail = e.trail;
};

const restoreTransfer = ({ transfer }: ServiceRoles, { transfer: t }: ServiceReplica): void => {
  fill(transfer.supplied, t.supplied);
  transfer.source = t.source;
  transfer.askedOpn = t.askedOpn;
  transfer.inbound = t.inbound === null ? undefined : inboundOf(t.inbound);
  for (const [replica, outbound] of t.outbound)
    transfer.outbound.set(replica, { ...outbound, app: t.outboundApps.get(replica) });
};

/**
 * Restores `executor`, `transfer` and `life`. `host` must not have taken a step. It takes ownership of the contents of
 * `s`.
 */
export const restoreService = (host: ServiceRoles, s: ServiceReplica): void => {
  host.members.life = s.life;
  restoreExecutor(host, s);
  restoreTransfer(host, s);
};
