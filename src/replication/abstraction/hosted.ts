/** What a running node asks of any engine's host. */
import type { KnownMembers } from '../../refinement/definition.js';
import type { ServiceRoles } from '../host/service-host.js';
import { newcomersIn } from '../refinement/nodes.js';

/** What a replica counts, by name. */
export const counters = ({ executor }: ServiceRoles) => ({
  operationsExecuted: executor.opsComplete,
  operationsDropped: executor.logStart,
  sessionsLive: executor.sessions.live.size,
});

/** The protocol version that the replica's log has reached. */
export const activeVersion = (host: ServiceRoles): number => host.members.version;

/** What a replica's host knows of the members. */
export const knownMembers = <H extends ServiceRoles>(hasLeft: (host: H) => boolean): KnownMembers<H> => ({
  isIn: (host) => host.members.includeMe,
  hasLeft,
  newcomers: (host) => newcomersIn(host.members.current),
  parameters: (host) => host.members.current.limits,
});

/** Both of the above that need nothing from the engine. */
export const serviceHosted = { counters, activeVersion };
