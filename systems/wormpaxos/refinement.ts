/** The abstraction function of a replica's host, and its inverse. */
import type { Component, EndPoint, NodeHealth } from '../../src/refinement/index.js';
import { fill, positions, restoreService, serviceComponents, table } from '../../src/replication/abstraction/index.js';
import { itemsOf, queueOf } from '../../src/replication/protocol/index.js';
import { paxosHealth } from './health.js';
import { PaxosHost } from './host.js';
import type { Replica } from './protocol.js';
import type { Configuration } from './shared.js';

export { activeVersion, counters } from '../../src/replication/abstraction/index.js';

export const createHost = (configuration: Configuration, me: EndPoint): PaxosHost => new PaxosHost(configuration, me);

/** Reads go through the log, so the host has no queue for them. */
const noReads: Replica['reads'] = { queue: queueOf(0) };

export const components: readonly Component<PaxosHost, Replica>[] = [
  ...serviceComponents,
  {
    kind: 'whole',
    name: 'control',
    host: ({ control, queue }) => [control, queue.first, queue.next],
    protocol: ({ control, queue }) => [control, queue.first, queue.next],
  },
  { kind: 'whole', name: 'reads', host: () => noReads, protocol: ({ reads }) => reads },
  positions<PaxosHost, Replica>(
    'queue',
    (host) => host.queue,
    (s) => s.queue.items,
  ),
  ...(['queued', 'slots', 'calls'] as const).map((name) =>
    table<PaxosHost, Replica>(
      name,
      (host) => host[name],
      (s) => s[name],
    ),
  ),
];

export const restore = (host: PaxosHost, s: Replica): void => {
  restoreService(host, s);
  Object.assign(host.control, s.control, { peers: [...s.control.peers] });
  host.queue = host.queue.emptyAt(s.queue.first);
  for (const request of itemsOf(s.queue)) host.queue.push(request);
  fill(host.queued, s.queued);
  fill(host.slots, s.slots);
  fill(host.calls, s.calls);
};

export const handOver = (host: PaxosHost, successors?: readonly EndPoint[]): boolean => host.handOver(successors);

export const health = ({ control, executor, transfer, members, queue, slots, readyOpn }: PaxosHost): NodeHealth =>
  paxosHealth(control, {
    application: executor.application,
    app: executor.app,
    membership: members.current,
    life: members.life,
    owed: queue.length + slots.size,
    opsComplete: executor.opsComplete,
    logStart: executor.logStart,
    isAsking: transfer.source !== null || transfer.inbound !== undefined,
    inboundOpn: transfer.inbound?.opn,
    outbound: transfer.outbound,
    discardedCopies: transfer.discarded.recent,
    isStarting: executor.opsComplete < (readyOpn ?? Infinity) && control.peers.length > 1,
    uses: executor.sessions.uses,
    sessions: executor.sessions.live.size,
    sessionsMissed: executor.endedAsked,
    quotaRefusals: executor.quotaRefusals,
  });
