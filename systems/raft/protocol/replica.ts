/** The state of a replica of the system `raft`: the replicated service, and the core that orders its log. */

import { E, type EndPoint, type Packet, type Successor } from '../../../src/protocol/index.js';
import {
  batchIn,
  decodeSessions,
  dropped,
  encodeSessionParts,
  indexIn,
  initService,
  installedExecutor,
  isTableFull,
  membershipOf,
  packetTo,
  type Queue,
  queueOf,
  type Read,
  type ServiceReplica,
  sessionTablesOf,
} from '../../../src/replication/protocol/index.js';
import {
  type Request,
  type View,
  verifiedCopiesVersion,
  versionOf,
  viewOf,
} from '../../../src/replication/shared/index.js';
import { type Parameters, type RaftConfiguration, type RaftMessage, VersionedPieces } from '../shared/replica.js';
import type { Front } from './core.js';
import { type Context, initRaft, type RaftWithTail } from './state.js';

/** A queue, and the total size of its items' values. */
export interface Waiting<T> {
  readonly queue: Queue<T>;
  readonly bytes: number;
}

/** One replica. Raft's index `i` is the service's position `i - 1`. */
export interface Replica extends ServiceReplica<Parameters> {
  readonly raft: RaftWithTail;
  /** Requests that wait for a batch, or for a leader. */
  readonly requests: Waiting<Request>;
  readonly reads: Waiting<Read>;
}

export type Effect = Successor<Replica, RaftMessage>;

/** `{ ...s, ...parts }` field by field, so that every state has the same shape for the JavaScript engine. */
export const withParts = (s: Replica, parts: Partial<Omit<Replica, 'constants' | 'life'>>): Replica => ({
  constants: s.constants,
  life: s.life,
  executor: parts.executor ?? s.executor,
  transfer: parts.transfer ?? s.transfer,
  reads: parts.reads ?? s.reads,
  raft: parts.raft ?? s.raft,
  requests: parts.requests ?? s.requests,
});

export const initReplica = (configuration: RaftConfiguration, me: EndPoint): Replica => ({
  ...initService(configuration, me),
  reads: { queue: queueOf(0), bytes: 0 },
  raft: initRaft(configuration.replicas),
  requests: { queue: queueOf(0), bytes: 0 },
});

export const contextOf = ({ constants: { configuration, me }, life }: Replica): Context => {
  const { replicas, joined, parameters } = configuration;
  return { me, life, contacts: joined === undefined ? replicas : [...replicas, ...joined], parameters };
};

/** The leader hint for clients; `undefined` if the replica knows no leader among the members that it has applied. */
export const viewIn = (s: Replica): View | undefined => {
  const index = s.raft.leader === null ? -1 : indexIn(s, s.raft.leader);
  return index < 0 ? undefined : viewOf(membershipOf(s).configuration, s.raft.term, index);
};

/** One redirect for each of `clients`, if another replica is known to lead. */
export const redirects = (s: Replica, clients: readonly EndPoint[]): readonly Packet<RaftMessage>[] => {
  const view = s.raft.lead === null ? viewIn(s) : undefined;
  return view === undefined
    ? []
    : [...new Set(clients)].map((client) => packetTo(s, client, { tag: 'redirect', view }));
};

export const emptied = <T>({ queue }: Waiting<T>): Waiting<T> => ({
  queue: dropped(queue, queue.next - queue.first),
  bytes: 0,
});

/** Whether a value of `length` bytes may join the queue. Short values may even exceed the limit on bytes. */
export const hasRoom = <T>(s: Replica, { queue, bytes }: Waiting<T>, length: number): boolean =>
  !isTableFull(s, queue.next - queue.first, length, () => bytes);

/** The service as the core's state machine. */
export const serviceFront: Front<Replica> = {
  contextOf,
  withRaft: (s, raft) => withParts(s, { raft }),
  piecesOf: (s) => new VersionedPieces(s.constants.configuration.app, () => versionOf(membershipOf(s))),
  capture: ({ constants, executor: { machine } }) => ({
    ...encodeSessionParts(machine, constants.configuration.parameters.sessionWindow),
    app: machine.app,
    headState: sessionTablesOf(machine),
  }),
  sendsDigest: (s) => versionOf(membershipOf(s)) >= verifiedCopiesVersion,
  install: (s, index, { head, app }, verifies) => {
    const decoded = decodeSessions(head, s.constants.configuration);
    if (E.isLeft(decoded) || verifies?.({ headState: sessionTablesOf(decoded.right), app }) === false) return undefined;
    const { time, sessions, membership } = decoded.right;
    const machine = { time, app, sessions, membership };
    return withParts(s, { executor: installedExecutor(s.executor, index, machine) });
  },
  // Not simulated: only a user's service has builds. The executor's own log starts right after a switch to one.
  baseMin: ({ constants, executor: { logStart, trail }, raft }) => {
    if (trail?.rolledBackAt === logStart) return logStart;
    const entry = constants.configuration.app.command && raft.log.entries.get(logStart);
    return entry &&
      batchIn(entry.data).requests.some(
        (r) => r.tag === 'upgrade' && (r.command === 'switch' || r.command === 'claim') && r.values?.[2] !== undefined,
      )
      ? logStart
      : 0;
  },
  reboot: (s) => withParts(s, { requests: emptied(s.requests), reads: emptied(s.reads) }),
};
