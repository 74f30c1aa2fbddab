/**
 * Executes calls on a sharded store in phases (systems/ironkv/README.md, "The gateway of the Redis protocol"). A phase
 * starts once the one before it has settled. It sends calls in order to one owner, scatters calls whose order is free,
 * or is a mixed run.
 *
 * The size of a value in another process is unknown until it arrives. No write follows an unanswered read, so a value
 * for which the connection has no room can be dropped, together with the later reads, and read again.
 */
import { textOfKey } from '../../key-value/commands.js';
import { eventLoop, loopNowMs } from '../../network/event-loop.js';
import { notSent } from '../memory/paced-store.js';
import type { StoreFailure, StoreSession, StoreSettlements } from '../store.js';
import {
  type Call,
  type CallResult,
  commandsOf,
  hasRoom,
  isRepeatable,
  returnsValues,
  settle,
  start,
} from './calls.js';
import { Lanes } from './lanes.js';
import { executeMixedRun, mixedRunLength } from './mixed-runs.js';
import type { Owners } from './owners.js';
import { localOwner, type RespOrder } from './shards.js';

/** The expected size of the values that are being read. */
const readBytesMax = 4 * 2 ** 20;

/** A value up to this size is covered by the memory that its command is charged. */
const freeValueBytes = 128;

/** A scatter has at most this many sessions' worth of calls, so that it does not overflow an owner's inbox. */
const scatterWindowsMax = 8;

/** A command with up to this many keys of one owner shares a phase with the commands behind it. */
const sharingKeysMax = 64;

/** After failed runs, up to this many times their calls execute without one. */
const runPauseMax = 16;

export class Pipeline {
  readonly #owners: Owners;
  readonly #order: RespOrder;
  readonly #onHeldBytes: (bytes: number) => void;
  readonly #lanes: Lanes;
  #queue: Call[] = [];
  #inFlight = 0;
  /** The repeatable calls among those, if their owner is in another process. */
  #reads = new Set<Call>();
  /** The owner of a phase that further calls may join. */
  #openTo: number | undefined;
  /** Set once a value of this phase was dropped. */
  #repeatsReads = false;
  #runPause = 1;
  #callsUntilRun = 0;
  #isScheduled = false;
  #isClosed = false;

  constructor(owners: Owners, order: RespOrder, onHeldBytes: (bytes: number) => void) {
    this.#owners = owners;
    this.#order = order;
    this.#onHeldBytes = onHeldBytes;
    this.#lanes = new Lanes(owners, onHeldBytes);
  }

  add(call: Call): void {
    if (this.#isClosed) return;
    const isLocalPhase = this.#queue.length === 0 && (this.#inFlight === 0 || this.#openTo === localOwner);
    if (isLocalPhase && this.#ownerOf(call) === localOwner) this.#sendInOrder(call, localOwner);
    else {
      call.sinceMs = loopNowMs();
      if (call.tag === 'one' && 'value' in call.command) this.#owners.sizes.written(call.command.value.length);
      this.#queue.push(call);
      this.#schedule();
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#queue = [];
    this.#lanes.close();
  }

  /** Waits for the other calls of this turn, which decide the kind of the next phase. */
  readonly #schedule = (): void => {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    eventLoop.nextTick(this.#advance);
  };

  readonly #advance = (): void => {
    this.#isScheduled = false;
    if (this.#isClosed) return;
    if (this.#repeatsReads && this.#inFlight === this.#reads.size) this.#takeBackReads();
    if (this.#inFlight === 0 || this.#openTo === localOwner) this.#lanes.release();
    const [first] = this.#queue;
    if (first === undefined) return;
    if (this.#inFlight > 0) {
      if (this.#order === 'connection' && !this.#repeatsReads) this.#extendPhase();
      return;
    }
    const owner = this.#ownerOf(first);
    this.#openTo = undefined;
    if (owner !== localOwner && !hasRoom(first)) first.origin?.room.wait(this.#schedule);
    else if (!this.#scatters(first, owner) && !this.#startsRun(first, owner)) {
      this.#openTo = owner;
      this.#extendPhase();
    }
  };

  #extendPhase(): void {
    let count = 0;
    for (const call of this.#queue) {
      const owner = this.#openTo;
      if (owner === undefined || (this.#inFlight > 0 && !this.#mayJoin(call, owner))) break;
      this.#sendInOrder(call, owner);
      count++;
    }
    this.#queue.splice(0, count);
  }

  #mayJoin(call: Call, owner: number): boolean {
    if (this.#ownerOf(call) !== owner) return false;
    if (owner === localOwner) return true;
    if (!isRepeatable(call)) return call.tag === 'one' && this.#reads.size === 0;
    return !returnsValues(call) || (this.#reads.size < this.#readsMax && hasRoom(call));
  }

  #sendInOrder(call: Call, owner: number): void {
    // A transaction may return values that no estimate covers, and cannot be repeated.
    const goesAlone = call.tag === 'whole' || (call.tag === 'all' && owner !== localOwner);
    this.#openTo = goesAlone ? undefined : owner;
    this.#send(call, owner, this.#lanes.ordered(owner));
  }

  /** The calls at the front that need to keep their order only on each key. */
  #freeCalls({ origin }: Call): readonly Call[] {
    const countMax = scatterWindowsMax * this.#owners.shards.window;
    let [count, readsLeft] = [0, this.#readsMax];
    for (const call of this.#queue) {
      const isFree = this.#order === 'key' || (origin !== undefined && call.origin === origin);
      const isOnOneKey = call.tag === 'one' || (call.tag === 'versions' && call.keys.length === 1);
      if (!isOnOneKey || !isFree || count === countMax) break;
      if (returnsValues(call) && (readsLeft-- <= 0 || !hasRoom(call))) break;
      count++;
    }
    return this.#queue.slice(0, count);
  }

  /** Sends the first free call of each key at once, if that saves rounds. */
  #scatters(first: Call, owner: number): boolean {
    const free = this.#freeCalls(first);
    if (free.length < 2) return false;
    const isOneOwner = free.every((call) => this.#ownerOf(call) === owner);
    const next = this.#queue[free.length];
    const isFollowed = this.#order === 'connection' && next !== undefined && next.origin !== first.origin;
    if (isOneOwner && (owner === localOwner || (isFollowed && free.length <= sharingKeysMax))) return false;
    const byKey = new Map<string, Call>();
    const later: Call[] = [];
    for (const call of free) {
      const key = textOfKey(call.key);
      if (byKey.has(key)) later.push(call);
      else byKey.set(key, call);
    }
    if (later.length > byKey.size) {
      // A few keys have most calls, and each scatter would take only one of each. This owner's calls go in order.
      const rank = (call: Call): number => Number(this.#ownerOf(call) !== owner);
      if (this.#order === 'connection')
        this.#queue = [...free.toSorted((a, b) => rank(a) - rank(b)), ...this.#queue.slice(free.length)];
      return false;
    }
    this.#queue = [...later, ...this.#queue.slice(free.length)];
    for (const call of byKey.values()) {
      const at = this.#ownerOf(call);
      this.#send(call, at, this.#lanes.unordered(at));
    }
    return true;
  }

  #startsRun({ origin }: Call, owner: number): boolean {
    if (owner === localOwner || this.#callsUntilRun > 0 || this.#queue.length < 2) return false;
    if (origin?.room.has(origin.slot) === false || this.#owners.shards.outageAt(owner) !== undefined) return false;
    const calls = this.#queue.splice(0, mixedRunLength(this.#queue, owner, this.#owners));
    if (calls.length === 0) return false;
    this.#inFlight = 1;
    const io = {
      ordered: () => this.#lanes.ordered(owner),
      unordered: () => this.#lanes.unordered(owner),
      onHeldBytes: this.#onHeldBytes,
      sizes: this.#owners.sizes,
    };
    executeMixedRun(calls, io, (result) => this.#onRun(calls, result));
    return true;
  }

  #onRun(calls: readonly Call[], result: StoreSettlements): void {
    if (this.#isClosed) return;
    this.#onHeldBytes(0);
    if (result.tag === 'failed') {
      for (const call of calls) call.settled(result);
      this.#onFailure(calls[0] as Call, result);
    } else if (result.outcomes === null) {
      this.#queue = [...calls, ...this.#queue];
      this.#callsUntilRun = this.#runPause * calls.length;
      this.#runPause = Math.min(2 * this.#runPause, runPauseMax);
    } else {
      this.#runPause = 1;
      const left = [...result.outcomes];
      for (const call of calls) {
        const outcomes = left.splice(0, commandsOf(call).length);
        if (call.tag === 'all') call.settled({ tag: 'outcomes', outcomes });
        else for (const outcome of outcomes) settle(call, { tag: 'outcome', outcome });
      }
    }
    this.#inFlight = 0;
    this.#schedule();
  }

  #send(call: Call, owner: number, session: StoreSession): void {
    const isRead = owner !== localOwner && isRepeatable(call);
    const reads = this.#reads;
    if (isRead) reads.add(call);
    if (this.#callsUntilRun > 0) this.#callsUntilRun--;
    this.#inFlight++;
    start(call, session, (result) => {
      // A result that was already on its way can follow `#takeBackReads`.
      if (this.#isClosed || reads !== this.#reads) return;
      if (owner !== localOwner || this.#openTo !== localOwner || this.#queue.length > 0) this.#schedule();
      if (result.tag === 'outcomes' && owner !== localOwner)
        for (const one of result.outcomes ?? [])
          if (one.tag === 'value') this.#owners.sizes.read(one.value?.length ?? 0);
      if (isRead) {
        if (result.tag === 'outcome' && returnsValues(call)) this.#owners.sizes.read(valueBytesIn(result));
        this.#repeatsReads ||= valueBytesIn(result) > freeValueBytes && !hasRoom(call);
        if (this.#repeatsReads) return;
        this.#reads.delete(call);
      }
      this.#inFlight--;
      settle(call, result);
      if (result.tag === 'failed') this.#onFailure(call, result);
    });
  }

  #takeBackReads(): void {
    this.#queue = [...this.#reads, ...this.#queue].sort((a, b) => a.number - b.number);
    this.#reads = new Set();
    this.#inFlight = 0;
    this.#repeatsReads = false;
  }

  /** After a timeout, the calls that have waited for the same owner fail too, instead of timing out phase by phase. */
  #onFailure(failed: Call, { error }: StoreFailure): void {
    if (!('timeoutMs' in error) || typeof error.timeoutMs !== 'number') return;
    // A redirect may have shown another owner than the one to which the call was sent.
    const owner = this.#ownerOf(failed);
    const overdueMs = loopNowMs() - error.timeoutMs / 2;
    if ((this.#queue[0]?.sinceMs ?? Infinity) >= overdueMs || this.#owners.shards.outageAt(owner)) return;
    const overdue = new Set(this.#queue.filter((call) => call.sinceMs < overdueMs && this.#ownerOf(call) === owner));
    this.#queue = this.#queue.filter((call) => !overdue.has(call));
    for (const call of overdue) call.settled(notSent);
  }

  get #readsMax(): number {
    return Math.ceil(readBytesMax / Math.max(1, this.#owners.sizes.likelyBytes));
  }

  /** A call on all keys counts as local, so that it fails only once it needs an owner that is down. */
  #ownerOf({ tag, key }: Call): number {
    return tag === 'whole' ? localOwner : this.#owners.shards.ownerOf(key);
  }
}

const valueBytesIn = (result: CallResult): number =>
  result.tag === 'outcome' && result.outcome.tag === 'value' ? (result.outcome.value?.length ?? 0) : 0;
