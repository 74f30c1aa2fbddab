/** The abstraction function of the library's host parts (IronFleet, SOSP 2015, section 3.5). */

import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import type { Component, PersistentComponent, TableComponent } from '../../refinement/host/host-refinement.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { InboundState } from '../host/inbound-state.js';
import type { ServiceRoles } from '../host/service-host.js';
import type { Inbound, Outbound, ServiceReplica } from '../protocol/state.js';
import type { DoneRecord } from '../shared/messages.js';
import { hasLongReply } from '../shared/session-parts.js';
import { outlineOf } from '../shared/trail.js';

type Components = readonly Component<ServiceRoles, ServiceReplica>[];

type Table = PersistentMap<string | number, unknown>;

/** The methods that a host's map must provide. */
interface Native {
  readonly size: number;
  get(key: string | number): unknown;
  keys(): Iterable<string | number>;
}

/** A component that compares a host's map with a table of the protocol. */
export const table = <H, S>(
  name: string,
  native: (host: H) => Native,
  protocol: (state: S) => unknown,
): TableComponent<H, S> => ({
  kind: 'table',
  name,
  hostAt: (host, key) => native(host).get(key),
  hostKeys: (host) => native(host).keys(),
  hostSize: (host) => native(host).size,
  protocol: (state) => protocol(state) as Table,
});

const none = PersistentMap.empty();

/** A component that compares a host's queue with the protocol's, by absolute position. */
export const positions = <H, S>(
  name: string,
  native: (host: H) => { readonly first: number; readonly next: number; at(position: number): unknown },
  protocol: (state: S) => unknown,
): TableComponent<H, S> => ({
  kind: 'table',
  name,
  hostAt: (host, position) => native(host).at(position as number),
  hostKeys: function* (host) {
    const { first, next } = native(host);
    for (let position = first; position < next; position++) yield position;
  },
  hostSize: (host) => native(host).next - native(host).first,
  protocol: (state) => protocol(state) as Table,
});

/** The metadata of an inbound transfer, without the received data. */
const progressOf = (i: InboundState | Inbound) => [i.supplier, i.opn, i.at, i.fresh, i.tries, i.offset ?? null];

/** The receivers for which a host holds a state. */
const receiversOf = ({ transfer }: ServiceRoles): readonly EndPoint[] =>
  [...transfer.outbound].flatMap(([target, { app }]) => (app === undefined ? [] : [target]));

const app: PersistentComponent<ServiceRoles, ServiceReplica> = {
  kind: 'persistent',
  name: 'executor.app',
  host: (h) => h.executor.app,
  protocol: (s) => s.executor.machine.app,
};

const scalars: Components = [
  {
    kind: 'whole',
    name: 'executor',
    host: ({ executor: e }) => ({
      opsComplete: e.opsComplete,
      time: e.time,
      uses: e.sessions.uses,
      decided: e.decided ?? null,
      nextSession: e.sessions.nextId,
      replyBytes: e.sessions.replyBytes,
      ended: [e.sessions.ended.first, e.sessions.ended.next],
      logStart: e.logStart,
      logBytes: e.logBytes,
      trail: outlineOf(e.trail, e.opsComplete),
    }),
    protocol: ({ executor: e }) => ({
      opsComplete: e.opsComplete,
      time: e.machine.time,
      uses: e.machine.sessions.uses,
      decided: e.decided,
      nextSession: e.machine.sessions.nextSession,
      replyBytes: e.machine.sessions.replyBytes,
      ended: [e.machine.sessions.ended.first, e.machine.sessions.ended.next],
      logStart: e.logStart,
      logBytes: e.logBytes,
      trail: outlineOf(e.trail, e.opsComplete),
    }),
  },
  {
    kind: 'whole',
    name: 'transfer',
    host: ({ transfer: t }) => ({
      source: t.source,
      askedOpn: t.askedOpn,
      inbound: t.inbound ? progressOf(t.inbound) : null,
    }),
    protocol: ({ transfer: t }) => ({
      source: t.source,
      askedOpn: t.askedOpn,
      inbound: t.inbound && progressOf(t.inbound),
    }),
  },
];

const life: Components = [{ kind: 'whole', name: 'life', host: (h) => h.members.life, protocol: (s) => s.life }];

const values: Components = [
  app,
  {
    kind: 'persistent',
    name: 'executor.membership',
    host: (h) => h.executor.members.current,
    protocol: (s) => s.executor.machine.membership,
  },
  {
    kind: 'persistent',
    name: 'transfer.inboundApp',
    host: (h) => h.transfer.inbound?.app ?? null,
    protocol: (s) => s.transfer.inbound?.app ?? null,
  },
];

const ended: Components = [
  positions(
    'executor.ended',
    (h) => h.executor.sessions.ended,
    (s) => s.executor.machine.sessions.ended.items,
  ),
];

const tables: Components = [
  table(
    'executor.sessions',
    (h) => h.executor.sessions.live,
    (s) => s.executor.machine.sessions.live,
  ),
  table(
    'executor.tokens',
    (h) => h.executor.sessions.tokens,
    (s) => s.executor.machine.sessions.tokens,
  ),
  table(
    'executor.openers',
    (h) => h.executor.sessions.openers,
    (s) => s.executor.machine.sessions.openers,
  ),
  table(
    'executor.highs',
    (h) => h.executor.sessions.highs,
    (s) => s.executor.machine.sessions.highs,
  ),
  {
    ...table<ServiceRoles, ServiceReplica>(
      'executor.done',
      (h) => h.executor.sessions.done,
      (s) => s.executor.machine.sessions.done,
    ),
    adopt: (h, key, value) => {
      const record = value as DoneRecord;
      if (hasLongReply(record)) h.executor.sessions.done.set(key as number, { ...record });
    },
  },
  table(
    'executor.log',
    (h) => h.executor.log,
    (s) => s.executor.log,
  ),
  table(
    'transfer.supplied',
    (h) => h.transfer.supplied,
    (s) => s.transfer.supplied,
  ),
  {
    ...table<ServiceRoles, ServiceReplica>(
      'transfer.inboundSessions',
      (h) => h.transfer.inbound?.sessions ?? none,
      (s) => s.transfer.inbound?.sessions ?? none,
    ),
    adopt: (h, offset, bytes) => h.transfer.inbound?.sessions.set(offset as number, bytes as Uint8Array),
  },
  {
    kind: 'table',
    name: 'transfer.outbound',
    hostAt: (h, target) => {
      const o = h.transfer.outbound.get(target as EndPoint);
      if (o === undefined) return undefined;
      const { app: _, ...rest } = o;
      return rest;
    },
    // Otherwise the judge would compare all the sessions again for each piece.
    adopt: (h, target, value) => {
      const { sessions, tail } = value as Outbound;
      Object.assign(h.transfer.outbound.get(target as EndPoint) ?? {}, { sessions }, tail && { tail });
    },
    hostKeys: (h) => h.transfer.outbound.keys(),
    hostSize: (h) => h.transfer.outbound.size,
    protocol: (s) => s.transfer.outbound as unknown as Table,
  },
  {
    kind: 'table',
    name: 'transfer.outboundApps',
    hostAt: (h, target) => h.transfer.outbound.get(target as EndPoint)?.app,
    hostKeys: receiversOf,
    hostSize: (h) => receiversOf(h).length,
    protocol: (s) => s.transfer.outboundApps as unknown as Table,
    copiedFrom: app,
  },
];

/** The components in groups, so that an engine can place its own between them. */
export const serviceComponentGroups = { positions: scalars, life, values, ended, tables };

/** The components for `executor`, `transfer` and `life`. The engine adds `reads` and its own state. */
export const serviceComponents: Components = Object.values(serviceComponentGroups).flat();
