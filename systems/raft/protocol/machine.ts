/** The protocol of `raft(stateMachine)`: the core, and one request per entry (README.md, "The transformer"). */
import {
  type ActionProtocol,
  type ActionStep,
  actionsOf,
  anytime,
  E,
  type EndPoint,
  equalBytes,
  type Next,
  type Packet,
  PersistentMap,
  uncheckedProtocolOf,
  versionSource,
} from '../../../src/protocol/index.js';
import type { MemberChange, Pieces } from '../shared/core.js';
import {
  type AppliedCodec,
  type AppliedRecord,
  type ClientMessage,
  commandCodec,
  type Executable,
  imageOfRecord,
  type MachineConstants,
  type MachineMessage,
  piecesOf,
  type Reply,
  recordIn,
  type Usage,
} from '../shared/machine.js';
import type { Entry } from '../shared/messages.js';
import { coreActions, type Front } from './core.js';
import { appliedOne, nextCommitted } from './follower.js';
import { appendedByLeader, mayPropose } from './leader.js';
import { entriesFrom } from './log.js';
import { caughtUp, promotionProposed } from './members.js';
import { type Context, initRaft, isLeader, type Raft } from './state.js';

/** What the applied entries have led to. */
export interface Applied<A> {
  readonly app: A;
  readonly usage?: Usage;
  readonly time: number;
  /** The number of executed requests. */
  readonly count: number;
  /** Each client's last reply. */
  readonly replies: PersistentMap<EndPoint, Reply>;
}

/** The application of one entry. It names its inputs itself, so that a monitor need not trust its caller. */
export interface Application<A> {
  readonly machine: Applied<A>;
  readonly answer: readonly [EndPoint, Reply] | undefined;
  readonly from: Applied<A>;
  readonly entry: Entry;
}

/** A node of `raft(stateMachine)`. `A` is the machine's state. */
export interface MachineServer<A> {
  readonly me: EndPoint;
  readonly constants: MachineConstants;
  readonly life: number;
  /** A plain state machine gets no measurements. */
  readonly raft: Omit<Raft, 'lastBatch'>;
  readonly machine: Applied<A>;
}

type Server = MachineServer<unknown>;
type Result = Next<Server, MachineMessage>;

const contextOf = ({ me, life, constants }: Server): Context => ({
  me,
  life,
  contacts: constants.nodes,
  parameters: constants.parameters,
});

const withRaft = (s: Server, raft: Raft): Server => ({ ...s, raft });

const recordOf = ({ machine: { app, time, count, replies, usage } }: Server): AppliedRecord => ({
  app,
  time,
  count,
  replies: [...replies].sort(([a], [b]) => (a < b ? -1 : 1)),
  ...(usage && { usage }),
});

const frontOf = (codec: AppliedCodec, pieces: Pieces): Front<Server> => ({
  contextOf,
  withRaft,
  piecesOf: () => pieces,
  capture: (s) => imageOfRecord(codec, recordOf(s)),
  plainState: recordOf,
  install: (s, _, image, verifies) => {
    const record = recordIn(codec, image, verifies);
    return record && { ...s, machine: { ...record, replies: PersistentMap.of(record.replies) } };
  },
});

const answering = (s: Server, target: EndPoint, message: ClientMessage): Result => ({
  state: s,
  sends: [{ source: s.me, target, message }],
});

const admitted = (s: Server, packet: Packet<Extract<ClientMessage, { tag: 'request' }>>, nowMs: number): Result => {
  const { source: client, message } = packet;
  const { raft: r, machine } = s;
  const { seqno, body } = message;
  const unchanged = { state: s, sends: [] };
  const last = machine.replies.get(client);
  if (last !== undefined && seqno <= last.seqno) return seqno === last.seqno ? answering(s, client, last) : unchanged;
  if (r.leader !== null && r.leader !== s.me) return answering(s, client, { tag: 'redirect', seqno, leader: r.leader });
  if (!mayPropose(contextOf(s), r) || r.log.last - r.applied >= s.constants.parameters.requestsHeldMax)
    return unchanged;
  const data = new Uint8Array(commandCodec.encode({ client, seqno, body }));
  if (entriesFrom(r.log, r.applied + 1, r.log.last - r.applied).some((entry) => equalBytes(entry.data, data)))
    return unchanged;
  return { state: withRaft(s, appendedByLeader(r, data, null, nowMs)), sends: [] };
};

const resultOf = <A>(
  executable: Executable<A>,
  machine: Applied<A>,
  entry: Entry,
): { readonly machine: Applied<A>; readonly answer?: readonly [EndPoint, Reply] } => {
  const command = commandCodec.decode(entry.data);
  if (E.isLeft(command)) return { machine };
  const { client, seqno, body } = command.right;
  const { app, count, replies } = machine;
  const limits = executable.serviceLimits;
  if (limits !== undefined && client === versionSource) {
    const usage = limits.configured(machine.usage, app, seqno);
    return { machine: { ...machine, ...(usage && { usage }) } };
  }
  // A client that retried at a new leader can have its request in the log twice.
  if (seqno <= (replies.get(client)?.seqno ?? -1)) return { machine };
  const time = Math.max(machine.time, entry.stamp);
  const limited = machine.usage && limits?.apply(machine.usage, app, body, time);
  const result = limited ?? executable.apply(app, body, time);
  const reply: Reply = { tag: 'reply', seqno, count: count + 1, body: result.reply };
  const next = { app: result.state, time, count: count + 1, replies: replies.set(client, reply) };
  return { machine: limited ? { ...next, usage: limited.usage } : next, answer: [client, reply] };
};

/** The applied state after `entry`, with the client and the reply if that executes a request, and both inputs. */
export const appliedAfter = <A>(executable: Executable<A>, from: Applied<A>, entry: Entry): Application<A> => {
  const { machine, answer } = resultOf(executable, from, entry);
  return { machine, answer, from, entry };
};

/** For the monitor, by the resulting state. It is not part of it. */
export const applications = new WeakMap<object, Application<unknown>>();

const executed = (s: Server, executable: Executable<unknown>): Result => {
  const entry = nextCommitted(s.raft);
  if (entry === undefined) return undefined;
  const application = appliedAfter(executable, s.machine, entry);
  const { machine, answer } = application;
  const state = { ...withRaft(s, appliedOne(s.raft)), machine };
  applications.set(state, application);
  return answer !== undefined && isLeader(s.raft) ? answering(state, ...answer) : { state, sends: [] };
};

/** A node that lost its state votes again once it has caught up. The state machine does not see that. */
const promoted = (s: Server, nowMs: number, address: EndPoint): Result => {
  const c = contextOf(s);
  const server = caughtUp(c, s.raft).find((one) => one.address === address);
  if (server === undefined || !isLeader(s.raft)) return undefined;
  const peers = s.constants.nodes.map((node) => ({ address: node, key: '' }));
  const change: MemberChange = { data: () => new Uint8Array(), peers, former: [] };
  return { state: withRaft(s, promotionProposed(c, s.raft, server, change, nowMs)), sends: [] };
};

/** The protocol called `name` that replicates `executable`. */
export const machineProtocol = <A>(
  name: string,
  executable: Executable<A>,
  codec: AppliedCodec,
): ActionProtocol<MachineConstants, MachineServer<A>, MachineMessage, ActionStep<MachineMessage>> => {
  const { onAt, when, choosing } = actionsOf<Server, MachineMessage>();
  const { deciding, sending: all } = coreActions<Server, MachineMessage>(frontOf(codec, piecesOf(executable, codec)));
  // No leader is ever removed from a cluster whose nodes are fixed.
  const { abdicate: _, ...sending } = all;
  const init = (constants: MachineConstants, me: EndPoint): Server => ({
    me,
    constants,
    life: 0,
    raft: initRaft(constants.nodes),
    machine: { app: executable.initial, time: 0, count: 0, replies: PersistentMap.empty() },
  });
  const protocol = uncheckedProtocolOf(name, init, {
    ...deciding,
    admit: onAt('request', admitted),
    execute: when((s) => executed(s, executable)),
    promote: choosing((s) => caughtUp(contextOf(s), s.raft).map(({ address }) => address)).at(anytime, promoted),
    ...sending,
  });
  return protocol as unknown as ActionProtocol<
    MachineConstants,
    MachineServer<A>,
    MachineMessage,
    ActionStep<MachineMessage>
  >;
};
