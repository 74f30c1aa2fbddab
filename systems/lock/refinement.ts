/** Maps the lock's host code to its protocol. */
import type { Component } from '../../src/refinement/host/host-refinement.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import type { LockConfiguration } from './configuration.js';
import { LockHost } from './host.js';
import type { Node, Place, Role } from './protocol.js';

export const createHost = (constants: LockConfiguration, me: EndPoint): LockHost => new LockHost(constants, me);

export const counters = ({ epoch }: LockHost) => ({ epoch });

const placeOf = ({ ring, parameters }: LockHost): Place => ({
  me: ring.me,
  previous: ring.before,
  next: ring.after,
  parameters,
});

/** Derives the role from the host's two flags and timer. Having both flags set is invalid. */
const roleOf = ({ holds, awaitsAnswer, dueMs }: LockHost): Role | undefined => {
  if (holds) return awaitsAnswer ? undefined : { tag: 'holding', grantAtMs: dueMs };
  return awaitsAnswer ? { tag: 'granting', resendAtMs: dueMs } : { tag: 'waiting' };
};

/** The inverse of the abstraction function. */
export const restore = (host: LockHost, { role, epoch }: Node): void => {
  host.epoch = epoch;
  host.holds = role.tag === 'holding';
  host.awaitsAnswer = role.tag === 'granting';
  if (role.tag === 'holding') host.dueMs = role.grantAtMs;
  if (role.tag === 'granting') host.dueMs = role.resendAtMs;
};

/** The abstraction function, in parts: together they are the whole state of a node. */
export const components: readonly Component<LockHost, Node>[] = [
  { kind: 'whole', name: 'place', host: placeOf, protocol: (s) => s.place },
  { kind: 'whole', name: 'role', host: roleOf, protocol: (s) => s.role },
  { kind: 'whole', name: 'epoch', host: (h) => h.epoch, protocol: (s) => s.epoch },
];
