/** The host code of a member of a group: the Raft core around one replicated host (GROUPS.md, "Host code"). */

import {
  type ActionRecord,
  type EndPoint,
  type Host,
  isAnnouncedSize,
  type Packet,
  type StepIo,
} from '../../../../src/host/index.js';
import { type Group, type GroupConstants, groupOf } from '../../shared/groups/constants.js';
import { clockEntry } from '../../shared/groups/entries.js';
import type { HostMachine, InnerMessages, MachineIo } from '../../shared/groups/machine.js';
import type { InnerMessage, Relay, ReplicatedMessage, TimedAppend } from '../../shared/groups/messages.js';
import type { Peered, PeerMessage } from '../../shared/messages.js';
import { consuming } from '../actions.js';
import { Consensus } from '../consensus.js';
import type { PeerIo } from '../server.js';
import { Intake } from './intake.js';
import { GroupMembership } from './membership.js';
import { Replica } from './replica.js';

type Io = StepIo<ReplicatedMessage, ActionRecord>;

const records = {
  admit: consuming('admit'),
  drop: consuming('drop'),
  relay: consuming('admitRelay'),
  groupRequest: consuming('sendStatus'),
  groupFound: consuming('foundGroup'),
  groupChange: consuming('changeGroup'),
  transferLeadership: consuming('transferLeadership'),
  groupIntroduce: consuming('admitRoster'),
  groupIntroduced: consuming('noteIntroduction'),
  ignore: consuming('ignore'),
};

const applying: ActionRecord = { action: 'apply' };

/** Entries that one step applies or appends at most, so that a member that is catching up still answers. */
const roundsMax = 32;

/** Nor does a step apply a further entry after this much `workBytes`. The judge keeps every state until it ends. */
const stepWorkBytesMax = 4 * 2 ** 20;

/**
 * Queuing, logging and applying an input each copy it, in the host and in the judge. Above this size, each of the three
 * gets its own step, and the node can answer its peers in between.
 */
const stepInputBytesMax = 4 * 2 ** 20;

/** One member. `H` is the code of the inner host. Others may read its parts, and must not change them. */
export class GroupHost<H extends HostMachine<InnerMessage> = HostMachine<InnerMessage>>
  implements Host<ReplicatedMessage, ActionRecord>
{
  life = 0;
  readonly constants: GroupConstants;
  readonly group: Group;
  readonly consensus: Consensus;
  readonly replica: Replica<H>;
  readonly intake: Intake;
  readonly membership: GroupMembership;
  /** What the member must apply before its gateway serves; `undefined` until it has had a leader. */
  readyIndex: number | undefined;
  readonly #inner: InnerMessages;
  #io: Io | undefined;
  #isUnfinished = false;
  /** The clients that this step has referred to the leader. */
  readonly #referred = new Set<EndPoint>();
  /** The last append and its timed form. Followers at the same index get the same object, which is encoded once. */
  #lastAppend: { readonly plain: Peered<'append'>; readonly timed: TimedAppend } | undefined;

  readonly #peerIo: { -readonly [Part in keyof Required<PeerIo>]: PeerIo[Part] } = {
    // `begin` gets the links, and `next` sets `early` and `syncMs`. A group repeats no heartbeat before its sync.
    links: undefined,
    durability: undefined,
    early: undefined,
    syncMs: undefined,
    send: (target, message, settled) => this.#io?.send(target, this.#timed(message), settled),
    record: (action) => this.#io?.record(action),
    touch: (component, key) => this.#io?.touch(component, key),
  };

  readonly #lastSendingMs = new Map<EndPoint, number>();

  readonly #sendingMs = (group: EndPoint): number => {
    const members = this.replica.routes.byAddress.get(group)?.roster.members ?? [];
    if (members.some(({ address }) => this.#io?.links?.isSendingTo(address)))
      this.#lastSendingMs.set(group, this.consensus.replication.stamp);
    return this.#lastSendingMs.get(group) ?? -Infinity;
  };

  constructor(
    constants: GroupConstants,
    me: EndPoint,
    inner: InnerMessages,
    create: (io: MachineIo<InnerMessage>, group: EndPoint) => H,
  ) {
    const { parameters } = constants;
    const group = groupOf(constants, me);
    const replica = new Replica(
      constants,
      group,
      inner,
      (io) => create({ ...io, sendingMs: this.#sendingMs }, group.address),
      {
        send: (target, message, settled) => this.#io?.send(target, message, settled),
        touch: this.#peerIo.touch,
        loopBack: (message) => this.intake.offer({ tag: 'packet', source: group.address, message }),
      },
    );
    const consensus = new Consensus(
      { me, founders: group.founders, contacts: group.nodes, parameters },
      {
        pieces: replica.pieces,
        life: () => this.life,
        capture: () => replica.capture(),
        plainState: () => replica.plainState(),
        install: (_, image, verifies) => replica.install(image, verifies),
        maySendDigest: () => (replica.machine.version ?? 1) >= (inner.verifiedCopiesSince ?? 1),
        firstEntry: () => this.#firstEntry(),
        // A confirmation of a read round still waits, because the follower's clock has advanced to the read's time.
        mayAppendEarly: () => (replica.machine.version ?? 1) >= (inner.earlyAppendsSince ?? Infinity),
      },
    );
    this.constants = constants;
    this.group = group;
    this.replica = replica;
    this.consensus = consensus;
    this.intake = new Intake(parameters, inner, consensus, replica);
    this.membership = new GroupMembership({
      constants,
      group,
      consensus,
      replica,
      send: (target, message) => this.#io?.send(target, message),
      log: (roster) => this.intake.offer({ tag: 'roster', roster }),
    });
    this.#inner = inner;
  }

  /** The code of the inner host. */
  get machine(): H {
    return this.replica.machine;
  }

  next(io: Io): void {
    const { consensus } = this;
    const { server } = consensus;
    const packets = io.receiveAll(server.parameters.receiveMax);
    this.#io = io;
    this.#peerIo.early = io.early;
    this.#peerIo.syncMs = io.syncMs;
    consensus.begin(this.#peerIo, io.clock(), io.links);
    const queuedBytes = this.intake.queue.bytes;
    for (let i = 0; i < packets.length; i++) this.#process(io, packets[i] as Packet<ReplicatedMessage>, i);
    if (this.#referred.size > 0) this.#referred.clear();
    consensus.decide();
    this.intake.abandon();
    this.#isUnfinished = this.intake.queue.bytes - queuedBytes > stepInputBytesMax || !this.#act(io);
    this.membership.introduce();
    consensus.flush();
    // The leader may have stepped down just now.
    this.intake.abandon();
    this.#lastAppend = undefined;
    const { lead, leader, reportedCommit } = server;
    if (leader !== null && (lead !== null || reportedCommit >= 0)) this.readyIndex ??= lead?.start ?? reportedCommit;
  }

  wakeAtMs(): number {
    if (this.#isUnfinished) return 0;
    return Math.max(0, Math.min(this.consensus.wakeAtMs(), this.intake.dueMs, this.membership.introductionDueMs));
  }

  /** Returns whether it finished. */
  #act(io: Io): boolean {
    const { consensus, intake } = this;
    const workLimit = (this.machine.workBytes ?? 0) + stepWorkBytesMax;
    for (let round = 0; round < roundsMax && (this.machine.workBytes ?? 0) < workLimit; round++) {
      const hasApplied = this.#apply(io);
      if (consensus.server.lead === null) {
        if (hasApplied) continue;
        return true;
      }
      const hasAnsweredAll = intake.answerReads();
      const queuedBytes = intake.queue.bytes;
      const hasAppended = this.membership.promote() || intake.propose();
      if (hasAppended) consensus.replication.commit();
      if (!hasAnsweredAll || queuedBytes - intake.queue.bytes > stepInputBytesMax) return false;
      if (!hasApplied && !hasAppended) return true;
    }
    return false;
  }

  #apply(io: Io): boolean {
    const { consensus } = this;
    const entry = consensus.nextCommitted;
    if (entry === undefined) return false;
    io.record(applying);
    this.replica.apply(entry, consensus.server.lead !== null, consensus.isSettled);
    consensus.applied();
    if (this.replica.clockAction !== undefined) consensus.server.startMeasuring();
    return true;
  }

  #firstEntry(): Uint8Array {
    const { measured, log } = this.consensus.server;
    const { clockAction, time } = this.replica;
    if (clockAction === undefined || measured?.after !== (log.at(log.last)?.stamp ?? time)) return new Uint8Array();
    return clockEntry(clockAction, measured.elapsedMs);
  }

  #process(io: Io, packet: Packet<ReplicatedMessage>, index: number): void {
    const { source, message } = packet;
    const inner = this.#inner.envelope.unwrap(message);
    if (inner !== undefined) io.record(this.#admit(io, source, inner) ? records.admit(index) : records.drop(index));
    else if (!this.consensus.receive(packet, index)) this.#processOwn(io, packet, index);
    else if (message.tag === 'append') this.#observeTime(source, message as TimedAppend);
    else if (message.tag === 'boot') {
      this.intake.clear();
      this.membership.dueMs = 0;
    }
  }

  #processOwn(io: Io, { source, message }: Packet<ReplicatedMessage>, index: number): void {
    const { membership } = this;
    switch (message.tag) {
      case 'relay':
        this.#admitRelay(source, message);
        break;
      case 'groupRequest':
        if (isAnnouncedSize(message.nonce)) this.consensus.server.expectRequest(message.nonce);
        io.send(source, membership.status(message.nonce, true));
        break;
      case 'groupFound':
        membership.found(source, message);
        break;
      case 'groupChange':
        membership.change(source, message);
        break;
      case 'transferLeadership':
        membership.transferLeadership(source, message);
        break;
      case 'groupIntroduce':
        membership.onIntroduce(source, message);
        break;
      case 'groupIntroduced':
        membership.onIntroduced(source, message);
        break;
      default:
        io.record(records.ignore(index));
        return;
    }
    io.record(records[message.tag](index));
  }

  /** Returns false if it dropped the message, because this step has already referred its client to the leader. */
  #admit(io: Io, source: EndPoint, message: InnerMessage): boolean {
    if (this.consensus.server.lead === null) {
      if (this.#referred.has(source)) return false;
      this.#referred.add(source);
      io.send(source, this.membership.status(0, false));
    } else if (this.#inner.isRead(message, this.replica.machine.version ?? 1)) this.intake.offerRead(source, message);
    else this.intake.offer({ tag: 'packet', source, message });
    return true;
  }

  #admitRelay(source: EndPoint, { from, to, message }: Relay): void {
    if (this.consensus.server.lead === null || to !== this.group.address) return;
    if (this.replica.routes.byAddress.get(from)?.senders.has(source) === true)
      this.intake.offer({ tag: 'packet', source: from, message });
  }

  #observeTime(source: EndPoint, { term, time }: TimedAppend): void {
    const { server } = this.consensus;
    if (server.lead === null && server.leader === source && server.term === term) server.observeStamp(time);
  }

  #timed(message: PeerMessage): ReplicatedMessage {
    if (message.tag !== 'append') return message;
    const time = this.consensus.server.clockStamp;
    if (this.#lastAppend?.plain !== message) this.#lastAppend = { plain: message, timed: { ...message, time } };
    return this.#lastAppend.timed;
  }
}
