/**
 * One Redis connection, which replies in command order. To bound its memory, it reads the socket only while it has room
 * for input, and starts a command only while it has room for the reply.
 */

import type { Socket } from 'node:net';
import type { Command } from '../key-value/commands.js';
import { eventLoop } from '../network/event-loop.js';
import { unmapped } from '../network/ports/address.js';
import type { ClientMemory } from '../network/ports/memory/client-memory.js';
import { Upload, uploadBytesMin } from '../network/ports/memory/upload.js';
import type { Args } from './arguments.js';
import { type Backing, StoreAccess, type StoreAt } from './backing.js';
import { type ConnectionState, type GatewayMetrics, masterNamesOf } from './connection-state.js';
import { courseOf, runsScript } from './dispatch.js';
import {
  asksTooMuch,
  type ExecutionIo,
  execute,
  executeTogether,
  isOfOne,
  maySplit,
  refusalOf,
  replyOfOne,
  tooLargeReply,
} from './execution.js';
import { heldMsMax, usesStore } from './held-commands.js';
import { ScriptPipeline } from './lua/pipeline.js';
import type { Scripts } from './lua/scripts.js';
import type { Plan } from './plans.js';
import { argumentBytes, type Parsed, type RespLimits, RespParser } from './resp-parser.js';
import { errorReply, type Reply, ReplyWriter } from './resp-reply.js';
import type { MasterElection } from './sentinel/election.js';
import { SentinelSession } from './sentinel/session.js';
import type { ReplyRoom } from './sharded/calls.js';
import { ShardedSession } from './sharded/session.js';
import { readSnapshot } from './sharded/snapshot-read.js';
import { partBytes, replyBytes, type Slot, Slots } from './slots.js';
import { Transaction } from './transaction.js';
import { isCurrent, type Users } from './users.js';

/** The allowed overestimate of a value's size. The command's own overhead is at least this large. */
const roomSlackBytes = 2 * argumentBytes;

/** Bounds on what one connection holds. */
export interface ConnectionLimits {
  /** Arguments of one command. */
  readonly argumentsMax: number;
  /** Bytes of one command. */
  readonly commandBytesMax: number;
  /** Commands without a reply. */
  readonly commandsMax: number;
  /** No further command starts while commands and replies in flight hold this much. One command may exceed it. */
  readonly heldBytesMax: number;
  /** The largest reply. It is also the allowance beyond `heldBytesMax` for values that grew before they were read. */
  readonly replyBytesMax: number;
  /** The limit for all connections together. From half of it on, each runs one command at a time. */
  readonly allHeldBytesMax: number;
}

/** The default limits. A client that never reads holds a few megabytes, or more with the largest values. */
export const connectionLimits: ConnectionLimits = {
  argumentsMax: 65_536,
  commandBytesMax: 64 * 1024 * 1024,
  commandsMax: 256,
  heldBytesMax: 4 * 1024 * 1024,
  replyBytesMax: 64 * 1024 * 1024,
  allHeldBytesMax: 512 * 1024 * 1024,
};

/** The dependencies of a `RespConnection`. */
export interface ConnectionParts {
  readonly socket: Socket;
  readonly backing: Backing;
  readonly scripts: Scripts;
  readonly election: MasterElection;
  readonly limits: ConnectionLimits;
  /** The memory accounting of all connections. */
  readonly all: ClientMemory;
  readonly id: number;
  readonly figures: GatewayMetrics & { commands: number };
  /** Absent if authentication is off. */
  readonly users: Users | undefined;
  /** The client spoke HTTP, and its connection was ended. */
  readonly onHttp: () => void;
  /** Receives each command's latency in milliseconds. */
  readonly onAnswered?: ((ms: number) => void) | undefined;
}

const tooMuchReply = errorReply(
  'ERR REPLY_TOO_LARGE: the command was executed, but its reply does not fit into the memory of this connection; read replies sooner',
);

/** Replies that a client may leave unread before it has authenticated. */
const unauthenticatedHeldBytesMax = 16 * 1024;

/** How long a closing connection waits for its client to read the last replies. */
const endGraceMs = 10_000;

/** A class, because each object literal with a getter has its own V8 shape, and these are read for every argument. */
class ParserLimits implements RespLimits {
  /**
   * Redis's `proto-max-bulk-len`. Up to this size, an oversized argument gets an error that names the store's limit.
   */
  readonly skippedBytesMax = 512 * 1024 * 1024;
  readonly argumentsMax: number;
  readonly #limits: ConnectionLimits;
  readonly #backing: Backing;
  readonly #state: ConnectionState;

  constructor(limits: ConnectionLimits, backing: Backing, state: ConnectionState) {
    this.argumentsMax = limits.argumentsMax;
    this.#limits = limits;
    this.#backing = backing;
    this.#state = state;
  }

  get commandBytesMax(): number {
    return this.#limits.commandBytesMax;
  }

  get isUnauthenticated(): boolean {
    return this.#state.user === undefined;
  }

  /** A getter, because the store may become available after the connection was opened. */
  get argumentBytesMax(): number {
    return Math.min(this.commandBytesMax, this.#backing.valueBytesMax + 65_536);
  }
}

/** Serves one client until it, or the gateway, ends the connection. */
export class RespConnection {
  stalledSinceMs: number | undefined;
  readonly #upload: Upload;
  readonly #parts: ConnectionParts;
  readonly #store: StoreAccess;
  readonly #parser: RespParser;
  readonly #writer = new ReplyWriter();
  readonly #state: ConnectionState;
  #slots = new Slots();
  /** What later commands have to wait for: one command, or several scripts. */
  readonly #waitsFor = new Set<Slot>();
  #waitsForScripts = false;
  /** The command behind those scripts, if it has been parsed, or the command that waits for the node to start. */
  #deferred: Extract<Parsed, { tag: 'command' }> | undefined;
  /** Called once the commands before `#waitsFor` have been answered. */
  #onEarlierAnswered: (() => void) | undefined;
  /** Its wait for the node's start has ended, or was refused because too many clients wait. */
  #hasWaited = false;
  #abandonWait: (() => void) | undefined;
  #turning = false;
  /** No further command is read; the connection ends with the last reply. */
  #ending = false;
  #ended = false;
  #draining = false;
  /** The connection's memory and session have been released. */
  #released = false;
  /** The client sends nothing more, and may still read. */
  #clientEnded = false;
  /** The pipelines whose next value does not fit until more replies have left. */
  #awaitingRoom: Set<() => void> | undefined;
  readonly #room: ReplyRoom = {
    has: (slot) => {
      const { socket, limits, all } = this.#parts;
      if (slot === this.#slots.first && !socket.writableNeedDrain) return true;
      return this.#slots.heldBytes + socket.writableLength < 2 * limits.heldBytesMax && !all.crowded;
    },
    wait: (retry) => {
      this.#awaitingRoom = (this.#awaitingRoom ?? new Set()).add(retry);
    },
  };

  constructor(parts: ConnectionParts) {
    const { socket, backing, limits, id, figures, users } = parts;
    this.#parts = parts;
    this.#upload = new Upload(parts.all.uploads, this.#turnSoon);
    this.#store = new StoreAccess(backing, this.#turnSoon);
    this.#state = {
      id,
      version: 2,
      name: '',
      users,
      user: users === undefined ? 'default' : undefined,
      login: undefined,
      isElsewhere: false,
      transaction: new Transaction(),
      figures,
      scripts: parts.scripts,
      pipeline: new ScriptPipeline(),
      address: { host: unmapped(socket.localAddress ?? ''), port: socket.localPort ?? 0 },
      replyBytesMax: limits.replyBytesMax,
      sentinelSession: undefined,
      sentinel: () => this.#sentinel(),
      end: () => {
        this.#ending = true;
      },
      store: () => this.#store.ready(),
      isClosed: () => this.#released,
      earlierCommands: () =>
        new Promise((resolve) => {
          this.#onEarlierAnswered = resolve;
          this.#turnSoon();
        }),
    };
    this.#parser = new RespParser(new ParserLimits(limits, backing, this.#state));
    socket.setNoDelay(true);
    // Detects clients that disappear without closing the connection.
    socket.setKeepAlive(true, 60_000);
    socket.on('data', this.#onData);
    socket.on('drain', this.#turnSoon);
    socket.on('end', this.#onEnd);
    // The socket closes after an error.
    socket.on('error', () => undefined);
    socket.on('close', this.#onClose);
  }

  /** The connection's memory: input, commands in flight, and unsent replies. */
  get heldBytes(): number {
    const waiting = this.#slots.heldBytes + this.#state.transaction.heldBytes + this.#state.name.length;
    const unsent = this.#writer.bytes + this.#parts.socket.writableLength;
    const input = this.#parser.heldBytes + (this.#deferred?.bytes ?? 0) + this.#parts.socket.readableLength;
    return input + waiting + this.#store.heldBytes + unsent;
  }

  /** Whether the client has sent a command before the previous one was answered, or has a transaction open. */
  get hasBacklog(): boolean {
    if (this.#slots.length > 1 || this.#state.transaction.heldBytes > 0) return true;
    const { readableLength, writableNeedDrain } = this.#parts.socket;
    return (this.#slots.length === 1 || writableNeedDrain) && (readableLength > 0 || this.#parser.unread);
  }

  /** Answers the commands that have already arrived, and then closes the connection. */
  drain(): void {
    this.#draining = true;
    this.#turnSoon();
  }

  /** Applies reloaded users. If its password is gone or its limit has changed, the connection ends at once. */
  setUsers(users: Users): void {
    const { user = '', login } = this.#state;
    this.#state.users = users;
    if (login !== undefined && !isCurrent(users, user, login)) this.evict();
  }

  /** Ends the connection at once, without its replies. */
  evict(): void {
    this.#parts.socket.destroy();
    this.#release();
  }

  #sentinel(): SentinelSession {
    const state = this.#state;
    const send = (message: Reply): void => {
      if (this.#ended) return;
      this.#slots.answer(this.#newSlot(0), message, replyBytes(message));
      this.#turnSoon();
    };
    const names = (): readonly string[] => masterNamesOf(state.figures);
    state.sentinelSession ??= new SentinelSession(this.#parts.election, state.address, names, send);
    return state.sentinelSession;
  }

  readonly #onData = (chunk: Buffer): void => {
    // A busy node takes long to read a large request, which is not the client's fault.
    if (chunk.length >= uploadBytesMin && !this.#parts.socket.writableNeedDrain) this.stalledSinceMs = undefined;
    this.#parser.push(chunk);
    this.#turn();
  };

  readonly #onEnd = (): void => {
    this.#clientEnded = true;
    this.#turnSoon();
  };

  readonly #onClose = (): void => {
    this.#release();
  };

  #release(): void {
    if (this.#released) return;
    this.#released = true;
    this.#ended = true;
    this.#slots = new Slots();
    // Discards an open transaction.
    this.#state.transaction.end();
    this.#parser.clear();
    this.#deferred = undefined;
    this.#abandonWait?.();
    this.#state.sentinelSession?.close();
    this.#store.close();
    this.#upload.end();
    this.#parts.all.tell(this, 0);
  }

  /** Schedules a single turn for all replies that arrive in the same tick. */
  readonly #turnSoon = (): void => {
    if (this.#turning || this.#ended) return;
    this.#turning = true;
    eventLoop.nextTick(this.#turn);
  };

  /** Starts the commands that fit and writes finished replies. Reads more only once all input is consumed. */
  readonly #turn = (): void => {
    this.#turning = false;
    if (this.#ended) return;
    const { socket } = this.#parts;
    this.#writeReplies();
    const starved = this.#startCommands();
    if (this.#released) return;
    this.#slots.keep(this.#parser.takeViewedBytes());
    this.#writeReplies();
    for (const retry of this.#awaitingRoom ?? []) retry();
    this.#awaitingRoom = undefined;
    if (this.#onEarlierAnswered !== undefined && this.#isWaitedForNext()) {
      this.#onEarlierAnswered();
      this.#onEarlierAnswered = undefined;
    }
    if (starved && (this.#clientEnded || this.#draining)) this.#ending = true;
    if (this.#mayRead(starved && !this.#ending)) socket.resume();
    else if (!socket.isPaused()) socket.pause();
    const { heldBytes } = this;
    const waitsForNode = (this.#slots.length > 0 || this.#upload.isWaiting) && !socket.writableNeedDrain;
    if (heldBytes === 0 || waitsForNode) this.stalledSinceMs = undefined;
    else this.stalledSinceMs ??= eventLoop.nowMs();
    this.#parts.all.tell(this, heldBytes);
    if (this.#ending && this.#slots.length === 0) this.#end();
  };

  /** Large commands take turns when memory is short. */
  #mayRead(needsInput: boolean): boolean {
    const { all, socket } = this.#parts;
    if (this.#slots.length === 0 || socket.writableNeedDrain) this.#upload.answered();
    if (!needsInput || this.#parser.heldBytes < uploadBytesMin) return needsInput;
    if (4 * all.bytes >= all.bytesMax)
      return this.#slots.length === 0 && this.#upload.mayContinue(socket.bytesRead, this.#parser.expectedBytes);
    this.#upload.end();
    return true;
  }

  /** Scripts also wait for a client that does not read, because the size of their replies is unknown. */
  #isWaitedForNext(): boolean {
    const { socket, limits, all } = this.#parts;
    const isBacklogged = socket.writableNeedDrain && (all.crowded || socket.writableLength >= limits.heldBytesMax);
    return this.#waitsFor.has(this.#slots.first as Slot) && !isBacklogged;
  }

  /** Starts commands while there is room. Returns whether the parser needs more input. */
  #startCommands(): boolean {
    while (!this.#ending && this.#hasRoom()) {
      const parsed = this.#deferred ?? this.#parser.next();
      this.#deferred = undefined;
      if (parsed.tag === 'more') return true;
      if (parsed.tag === 'http') {
        // Close without a reply: a web page may have sent this, and must not learn which server listens here.
        this.evict();
        this.#parts.onHttp();
        return false;
      }
      if (parsed.tag === 'error') {
        this.#ending = true;
        this.#finish(this.#newSlot(0), errorReply(parsed.message));
      } else if (this.#waitsFor.size > 0 && !runsScript(parsed.args)) this.#deferred = parsed;
      else if (this.#waitsForStart(parsed.args)) {
        this.#deferred = parsed;
        break;
      } else this.#start(parsed);
    }
    return false;
  }

  /** A client that has closed its side may have given up, and its write must not run seconds later. */
  #waitsForStart(words: Args): boolean {
    const { hold } = this.#parts.backing;
    if (hold?.isHolding !== true || this.#hasWaited || this.#draining || this.#clientEnded) return false;
    if (this.#state.user === undefined || !usesStore(words)) return false;
    this.#abandonWait ??= hold.wait(heldMsMax, () => {
      this.#hasWaited = true;
      this.#turnSoon();
    });
    return true;
  }

  #hasRoom(): boolean {
    if (this.#waitsFor.size > 0 && (!this.#waitsForScripts || this.#deferred !== undefined)) return false;
    const { limits, socket, all } = this.#parts;
    const heldBytes = this.#slots.heldBytes + this.#slots.roomBytes + this.#writer.bytes + socket.writableLength;
    // Always admit a command here, because no reply or drain event would come to wake the connection.
    if (this.#slots.length === 0 && !socket.writableNeedDrain) return true;
    const heldBytesMax = this.#state.user === undefined ? unauthenticatedHeldBytesMax : limits.heldBytesMax;
    return this.#slots.length < limits.commandsMax && heldBytes < heldBytesMax && !all.crowded;
  }

  /** Its reply is written in the version that the connection speaks now. */
  #newSlot(bytes: number): Slot {
    return this.#slots.open(bytes, this.#state.version, this.#parts.onAnswered === undefined ? 0 : eventLoop.nowMs());
  }

  #start({ args: words, bytes, skipped }: Extract<Parsed, { tag: 'command' }>): void {
    this.#parts.figures.commands++;
    this.#upload.complete(bytes, this.#parts.all.crowded);
    this.#state.replyBytesMax = this.#parts.limits.replyBytesMax;
    const course = courseOf(words, skipped, this.#state);
    const slot = this.#newSlot(bytes + argumentBytes * words.length);
    const viewedBytes = this.#parser.takeViewedBytes();
    if (viewedBytes > 0) this.#slots.keep(viewedBytes);
    const sharded = 'at' in course && course.at.session instanceof ShardedSession ? course.at.session : undefined;
    if (sharded !== undefined) sharded.origin = { slot, room: this.#room };
    switch (course.tag) {
      case 'reply':
        this.#finish(slot, course.reply);
        break;
      case 'later':
        this.#waitsFor.add(slot);
        this.#waitsForScripts = runsScript(words);
        this.#slots.gather(slot, course.bytes ?? 0);
        void course.reply.then(this.#finishing(slot));
        break;
      case 'plan':
        if (course.extraBytes > 0) this.#slots.gather(slot, course.extraBytes);
        this.#slots.expect(
          slot,
          this.#roomFor(course.plan.commands, course.at),
          course.writes ? bytes + course.extraBytes : 0,
        );
        if (isOfOne(course.plan)) this.#executeOne(slot, course.plan, course.at);
        else this.#executeMany(slot, course.plan, course.at);
        break;
      case 'snapshot':
      case 'held':
        this.#waitsFor.add(slot);
        this.#waitsForScripts = false;
        this.#slots.gather(slot, course.extraBytes);
        if (course.tag === 'held') void this.#writeAfterReads(slot, course.plan, course.at);
        else this.#readSnapshot(slot, course.plan, course.at);
        break;
      case 'together': {
        const { plans, gathered } = course;
        const commands = plans.flatMap((plan) => plan.commands);
        this.#slots.gather(slot, gathered.bytes);
        this.#slots.expect(slot, this.#roomFor(commands, course.at), this.#parts.limits.commandBytesMax);
        executeTogether(plans, gathered.watched, this.#ioOf(slot, course.at), this.#finishing(slot));
      }
    }
    if (sharded !== undefined) sharded.origin = undefined;
  }

  #readSnapshot(slot: Slot, plan: Plan, at: StoreAt): void {
    const io = this.#ioOf(slot, at);
    const refused = refusalOf(plan.commands, at.store) ?? (asksTooMuch(plan.commands, io) ? tooLargeReply : undefined);
    if (refused !== undefined) {
      this.#finish(slot, refused);
      return;
    }
    void readSnapshot(plan, at, io).then(this.#finishing(slot));
  }

  async #writeAfterReads(slot: Slot, plan: Plan, at: StoreAt): Promise<void> {
    await at.holds.enter(plan.commands.map(({ key }) => key));
    at.holds.leave();
    if (!this.#released) this.#executeMany(slot, plan, at);
  }

  #executeMany(slot: Slot, plan: Plan, at: StoreAt): void {
    const io = this.#ioOf(slot, at);
    if (maySplit(plan, io)) {
      this.#waitsFor.add(slot);
      this.#waitsForScripts = false;
    }
    execute(plan, io, this.#finishing(slot));
  }

  /** The fast path for plans with a single store command. */
  #executeOne(slot: Slot, plan: Plan, { session, store }: StoreAt): void {
    const refused = refusalOf(plan.commands, store);
    if (refused !== undefined) this.#finish(slot, refused);
    else session.request(plan.commands[0] as Command, (ended) => this.#finish(slot, replyOfOne(plan, ended)));
  }

  #finishing(slot: Slot): (reply: Reply) => void {
    return (reply) => this.#finish(slot, reply);
  }

  #ioOf(slot: Slot, { session, store, relaxations }: StoreAt): ExecutionIo {
    const gathered = (bytes: number): void => {
      if (this.#ended) return;
      this.#slots.gather(slot, bytes);
      this.#turnSoon();
    };
    const origin = { slot, room: this.#room };
    const inAnyOrder = <A>(request: () => A): A => {
      if (session instanceof ShardedSession) session.origin = origin;
      const result = request();
      if (session instanceof ShardedSession) session.origin = undefined;
      return result;
    };
    const { replyBytesMax } = this.#parts.limits;
    return { session, store, gathered, inAnyOrder, splits: relaxations.splits, replyBytesMax };
  }

  /** Estimates the size of the values in the reply. A value without an estimate counts as the largest possible. */
  #roomFor(commands: readonly Command[], { store, session }: StoreAt): number {
    const sharded = session instanceof ShardedSession ? session : undefined;
    // The connection's earlier writes execute first, and may grow the values.
    const growth = this.#slots.writesBytes;
    let bytes = 0;
    for (const command of commands) {
      if (command.tag !== 'get') continue;
      const size = store.sizeOf(command.key, roomSlackBytes);
      const estimate = size === undefined ? sharded?.likelyBytesAt(command.key) : size + growth;
      bytes += Math.min(estimate ?? Infinity, store.valueBytesMax);
    }
    return Math.min(bytes, this.#parts.limits.replyBytesMax);
  }

  #finish(slot: Slot, reply: Reply): void {
    this.#parts.onAnswered?.(eventLoop.nowMs() - slot.sinceMs);
    if (this.#ended) return;
    const bytes = replyBytes(reply);
    if (this.#hasRoomFor(bytes)) this.#slots.answer(slot, reply, bytes);
    else this.#slots.answer(slot, tooMuchReply, replyBytes(tooMuchReply));
    if (this.#waitsFor.size > 0 && this.#waitsFor.delete(slot)) this.#store.reads.clear();
    this.#turnSoon();
  }

  /** Whether a reply fits. It can fail only if values grew after their room was reserved. */
  #hasRoomFor(bytes: number): boolean {
    const { limits, socket } = this.#parts;
    const unread = this.#slots.answeredBytes + this.#writer.bytes + socket.writableLength;
    const most = limits.heldBytesMax + limits.replyBytesMax + partBytes * limits.argumentsMax;
    return unread === 0 || unread + bytes <= most;
  }

  /** Writes the replies up to the first that is missing. */
  #writeReplies(): void {
    const { socket } = this.#parts;
    const answered = this.#slots.take();
    if (answered.length === 0) return;
    this.#upload.answered();
    for (const { reply, version } of answered) if (reply !== undefined) this.#writer.write(reply, version);
    const pieces = this.#writer.take();
    if (pieces.length > 1) socket.cork();
    for (const piece of pieces) {
      if (typeof piece === 'string') socket.write(piece, 'latin1');
      else socket.write(piece);
    }
    if (pieces.length > 1) socket.uncork();
  }

  #end(): void {
    const { socket } = this.#parts;
    this.#ended = true;
    socket.end();
    eventLoop.setTimeout(() => socket.destroy(), endGraceMs);
  }
}
