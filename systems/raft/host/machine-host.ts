/** The host of `raft(stateMachine)`: the core, and one request for each log entry (README.md, "The transformer"). */
import {
  type ActionRecord,
  E,
  type EndPoint,
  equalBytes,
  type Host,
  type StepIo,
  StopNode,
  versionSource,
} from '../../../src/host/index.js';
import type { Image, MemberChange, Verifier } from '../shared/core.js';
import {
  type AppliedCodec,
  type AppliedRecord,
  type Command,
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
import { consuming } from './actions.js';
import { Consensus } from './consensus.js';

type Io = StepIo<MachineMessage, ActionRecord>;

const admitting = consuming('admit');
const ignoring = consuming('ignore');
const executing: ActionRecord = { action: 'execute' };

/** Entries that one step applies at most, so that a server that is catching up still answers its leader. */
const appliesMax = 256;

/** The history after the entry at `position`. */
export interface HistoryAt {
  readonly position: number;
  readonly history: Usage['history'];
}

/** One node. */
export class MachineHost implements Host<MachineMessage, ActionRecord> {
  life = 0;
  app: unknown;
  usage: Usage | undefined;
  time = 0;
  count = 0;
  readonly replies = new Map<EndPoint, Reply>();
  readonly consensus: Consensus;
  readonly #constants: MachineConstants;
  readonly #executable: Executable<unknown>;
  readonly #codec: AppliedCodec;
  /** Absent until the node begins to take them. */
  #histories: HistoryAt[] | undefined;

  constructor(constants: MachineConstants, me: EndPoint, executable: Executable<unknown>, codec: AppliedCodec) {
    const { nodes, parameters } = constants;
    this.app = executable.initial;
    this.#constants = constants;
    this.#executable = executable;
    this.#codec = codec;
    this.consensus = new Consensus(
      { me, founders: nodes, contacts: nodes, parameters },
      {
        pieces: piecesOf(executable, codec),
        life: () => this.life,
        capture: () => imageOfRecord(codec, this.#record()),
        plainState: () => this.#record(),
        install: (_, image, verifies) => this.#install(image, verifies),
      },
    );
  }

  next(io: Io): void {
    const { consensus } = this;
    const packets = io.receiveAll(this.#constants.parameters.receiveMax);
    consensus.begin(io, io.clock());
    for (const [index, packet] of packets.entries()) {
      if (consensus.receive(packet, index)) continue;
      const { source, message } = packet;
      io.record(message.tag === 'request' ? admitting(index) : ignoring(index));
      if (message.tag === 'request') this.#admit(io, { client: source, seqno: message.seqno, body: message.body });
    }
    consensus.decide();
    for (let i = 0; i < appliesMax && consensus.nextCommitted !== undefined; i++) {
      this.#execute(io, consensus.nextCommitted);
      const history = this.usage?.history;
      this.#histories?.push({ position: consensus.server.applied, history });
      // A confirmed result waits until a follower has executed too, so the followers need the commit index at once.
      if (history !== undefined && consensus.server.lead !== null) consensus.replication.noticeAtMs = 0;
    }
    this.#promote();
    consensus.flush();
  }

  wakeAtMs(): number {
    return this.consensus.nextCommitted === undefined ? this.consensus.wakeAtMs() : 0;
  }

  /** The history after each entry that was applied since the last call. */
  takeHistories(): readonly HistoryAt[] {
    const histories = this.#histories ?? [];
    this.#histories = [];
    return histories;
  }

  #admit(io: Io, command: Command): void {
    const { client, seqno } = command;
    const { server, membership, replication } = this.consensus;
    const last = this.replies.get(client);
    if (last !== undefined && last.seqno >= seqno) {
      if (last.seqno === seqno) io.send(client, last);
      return;
    }
    const { leader, log, applied } = server;
    if (leader !== null && server.lead === null) io.send(client, { tag: 'redirect', seqno, leader });
    if (!membership.mayPropose || log.last - applied >= this.#constants.parameters.requestsHeldMax) return;
    const data = new Uint8Array(commandCodec.encode(command));
    for (let index = applied + 1; index <= log.last; index++)
      if (equalBytes((log.at(index) as Entry).data, data)) return;
    replication.append(data, null);
  }

  #execute(io: Io, { data, stamp }: Entry): void {
    const { consensus } = this;
    const { isSettled } = consensus;
    io.record(executing);
    consensus.applied();
    const decoded = commandCodec.decode(data);
    if (E.isLeft(decoded)) return;
    const { client, seqno } = decoded.right;
    const limits = this.#executable.serviceLimits;
    if (limits !== undefined && client === versionSource) {
      this.usage = limits.configured(this.usage, this.app, seqno);
      return;
    }
    const last = this.replies.get(client);
    if (last !== undefined && seqno <= last.seqno) return;
    if (stamp > this.time) this.time = stamp;
    const body = this.#apply(decoded.right);
    const reply: Reply = { tag: 'reply', seqno, count: ++this.count, body };
    this.replies.set(client, reply);
    io.touch('replies', client);
    if (consensus.server.lead !== null) io.send(client, reply, isSettled);
  }

  /** The protocol runs the same state machine, so it cannot take over after an exception. */
  #apply({ client, seqno, body }: Command): Uint8Array {
    try {
      const limited = this.usage && this.#executable.serviceLimits?.apply(this.usage, this.app, body, this.time);
      this.usage = limited?.usage;
      const { state, reply } = limited ?? this.#executable.apply(this.app, body, this.time);
      this.app = state;
      return reply;
    } catch (cause) {
      throw new StopNode(`the state machine threw on request ${seqno} of ${client}: ${String(cause)}`, { cause });
    }
  }

  #promote(): void {
    const { server, membership } = this.consensus;
    const peer = server.lead?.peers.find((one) => membership.isPromotable(one));
    if (peer === undefined) return;
    const peers = this.#constants.nodes.map((address) => ({ address, key: '' }));
    const change: MemberChange = { data: () => new Uint8Array(), peers, former: [] };
    membership.promote(peer, change);
  }

  #record(): AppliedRecord {
    const replies = [...this.replies.keys()]
      .sort()
      .map((client) => [client, this.replies.get(client) as Reply] as const);
    const { app, time, count, usage } = this;
    return { app, time, count, replies, ...(usage && { usage }) };
  }

  #install(image: Image, verifies: Verifier | undefined): boolean {
    const record = recordIn(this.#codec, image, verifies);
    if (record === undefined) return false;
    this.app = record.app;
    this.usage = record.usage;
    this.time = record.time;
    this.count = record.count;
    this.replies.clear();
    for (const [client, reply] of record.replies) this.replies.set(client, reply);
    this.consensus.server.io?.touch('replies');
    return true;
  }
}
