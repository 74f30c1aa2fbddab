/** The KV, Lease and Watch services without sockets or timers. The gRPC server and the simulator both run this. */
import type { LocalService } from '../../client/local-service.js';
import type { JudgedSteps } from '../../node/judged-steps.js';
import { attempt, EtcdError, errors, overLimit } from '../api/errors.js';
import {
  compactRequest,
  grantRequest,
  leaseRequest,
  leaseResponse,
  leasesResponse,
  noLease,
  type Operation,
} from '../api/messages.js';
import { chunksOf, type Parts } from '../api/slices.js';
import { leavesOf, operationIn } from '../api/validate.js';
import { type CommandKind, clockReading } from '../store/commands.js';
import { isPurged, isTight } from '../store/compaction.js';
import { isDeleting, isDeletingOf, keysOf } from '../store/deletions.js';
import { execute } from '../store/operations.js';
import type { EtcdState } from '../store/state.js';
import { Budget, type Work } from '../store/work.js';
import { HistoryEviction } from './history-eviction.js';
import { type ClockReading, isRecent, secondsLeft, timeOfCall } from './lease-clock.js';
import { type Done, onSuccess, Replica } from './replica.js';
import { Scheduler, type Turns } from './scheduler.js';
import { WatchHub } from './watch-hub.js';
import { type Response, smallBytesMax } from './watch-stream.js';

/** A call's access to the node's memory budget. */
export interface Room {
  readonly responseBytesMax: number;
  /** Reserves memory for a write or for a response. If it returns false, `retry` is called once it is reserved. */
  take(gate: 'requests' | 'downloads', bytes: number, retry: () => void): boolean;
}

/** A unary call. Its handler throws an `EtcdError` if the request is invalid, and otherwise calls `done`. */
export interface Call {
  readonly request: Uint8Array;
  readonly done: Done<Response>;
  /** If present, it takes the response of a read instead of `done`, and encodes it while it sends it. */
  readonly doneInParts?: (response: Response<Parts>) => void;
  /** Whether the client has given up. */
  readonly isCanceled?: () => boolean;
  /** Whether the client may only read. */
  readonly isReadOnly?: boolean;
  /** Absent in a simulation. */
  readonly room?: Room;
}

/** The estimate for a range, whose size is unknown until it has been read. */
const rangeBytes = 8 * 2 ** 20;

/** Ends a read that has to wait for memory. It never reaches a client. */
const deferred = overLimit('the read waits for memory');

/** Drops a read's partial response if that grows large and `mayGrow` refuses. */
function* paced(work: Work<Parts>, budget: Budget, mayGrow: () => boolean): Work<Parts> {
  for (;;) {
    const step = work.next();
    if (budget.replyBytes > smallBytesMax && !mayGrow()) throw deferred;
    if (step.done) return step.value;
    yield;
  }
}

/** Any range fits, because it is smaller than the store. A transaction that reads the same keys many times may not. */
const readBytesMax = ({ usedBytes }: EtcdState, room: Room | undefined): number =>
  Math.max(Math.ceil(usedBytes / 2 ** 20) * 2 ** 20, room?.responseBytesMax ?? Infinity);

/** After so many slices a read counts as long. Long reads run one at a time, which bounds their memory. */
const shortSlicesMax = 4;

/** A longer transaction counts as a long read after one slice, so that only one at a time is held in decoded form. */
const heldTxnBytesMax = 256;

const promptTxnBytesMax = 4096;

/** What an operation of a write counts beyond its bytes. It bounds the operations that the store gets at once. */
const operationBytes = 256;

function* encodeEach(items: Iterable<string>, encode: (some: readonly string[]) => Uint8Array): Work<Parts> {
  const budget = new Budget();
  const chunks: Uint8Array[] = [];
  const some: string[] = [];
  for (const item of items) {
    some.push(item);
    if (!budget.visit(item.length)) continue;
    chunks.push(encode(some.splice(0)));
    yield;
  }
  return [...chunks, encode(some)];
}

function* describeLease(state: EtcdState, id: string, withKeys: boolean, timeMs: number): Work<Parts> {
  const lease = state.leases.get(id);
  if (lease === undefined) return [leaseResponse.encode({ id, ttl: -1 })];
  if (withKeys && isDeletingOf(state, id)) throw errors.deleting;
  const ttl = secondsLeft(state, lease, timeMs);
  const attached = yield* encodeEach(withKeys ? keysOf(state, id) : [], (keys) => leaseResponse.encode({ keys }));
  return [leaseResponse.encode({ id, ttl, grantedTtl: lease.ttl }), ...attached];
}

/** Runs at most `slices` of a read. Returns whether it has ended or was deferred. */
function* settle(
  { done, doneInParts, isCanceled }: Call,
  revision: number,
  work: Work<Parts>,
  slices: number,
): Work<boolean> {
  for (let left = slices; left > 0; left--) {
    const step = isCanceled?.() ? errors.timeout : attempt(() => work.next());
    if (step === deferred) return true;
    if (step instanceof EtcdError) done(step);
    else if (step.done && doneInParts) doneInParts({ revision, body: step.value });
    else if (step.done) done({ revision, body: chunksOf(step.value) });
    else {
      if (left > 1) yield;
      continue;
    }
    return true;
  }
  return false;
}

/** One node's gateway. A `WatchStream` takes it as its parts. */
export class Gateway {
  readonly replica: Replica;
  readonly scheduler: Scheduler;
  readonly hub: WatchHub;
  /** The first one is running. */
  readonly #longReads: Work<void>[] = [];
  readonly #turns: Turns;
  #reading: ClockReading | undefined;
  #commands: Pick<HistoryEviction, 'command'>;

  constructor(service: Omit<LocalService, 'close'>, steps: JudgedSteps, turns: Turns) {
    this.#turns = turns;
    this.replica = new Replica(service, steps, turns);
    this.scheduler = new Scheduler(turns);
    this.hub = new WatchHub(this.replica, this.scheduler);
    this.#commands = this.replica;
  }

  /** From now on, compacts the oldest revisions when writes need their memory. */
  evictHistory(): void {
    this.#commands = new HistoryEviction(this.replica, this.scheduler);
  }

  /** Range, Put, DeleteRange or Txn. A request that cannot write does not enter the log. */
  operate(kind: keyof Operation, call: Call): void {
    // Decoded, a transaction can take 50 times its size. No closure here may refer to it, or a waiting call keeps it.
    const leaves = leavesOf(operationIn(kind, call.request));
    if (kind !== 'range' && leaves.some(({ range }) => range === undefined)) {
      if (call.isReadOnly === true) throw errors.permissionDenied;
      const bytes = leaves.reduce((sum, leaf) => sum + operationBytes + this.#replyBytesOf(leaf), call.request.length);
      const write = (): void => this.forward(kind, call);
      if (bytes <= smallBytesMax || call.room?.take('requests', bytes, write) !== false) write();
      return;
    }
    // A deferred read starts again on the latest state, because an old one would keep deleted values in memory.
    const mayGrow = (): boolean => call.room?.take('downloads', rangeBytes, () => read(this.replica.state)) !== false;
    const only = kind === 'range' ? leaves[0] : undefined;
    const start = function* (state: EtcdState): Work<Parts> {
      const budget = new Budget(Infinity, readBytesMax(state, call.room));
      return yield* paced(execute({ ...state }, only ?? operationIn(kind, call.request), budget), budget, mayGrow);
    };
    const isBulky = kind === 'txn' && call.request.length > heldTxnBytesMax;
    const read: Done<EtcdState> = this.#reader(call, start, isBulky ? 1 : shortSlicesMax);
    if (leaves.length > 0 && leaves.every(({ range }) => range?.serializable)) this.replica.local(read);
    else this.replica.linearizable(read);
  }

  /** Txn. A long one is decoded in a turn of its own, because hundreds can arrive between two steps of the node. */
  transact(call: Call): void {
    if (call.request.length <= promptTxnBytesMax) this.operate('txn', call);
    else this.scheduler.add(this.#transactLater(call));
  }

  *#transactLater(call: Call): Work<void> {
    const error = call.isCanceled?.() ? errors.timeout : attempt(() => this.operate('txn', call));
    if (error instanceof EtcdError) call.done(error);
    yield;
  }

  /** Compact. In a store that is nearly full, it also waits for the memory, so that the client's next write fits. */
  compact({ request, done }: Call): void {
    const { revision } = compactRequest.decode(request);
    const isFreed = (state: EtcdState): boolean =>
      state.compacted >= revision && (!isTight(state) || isPurged(state, revision));
    // The compaction has taken effect even if this wait times out.
    this.forward('compact', {
      request,
      done: onSuccess(done, (response) => this.replica.when(isFreed, () => done(response))),
    });
  }

  /** LeaseGrant. `newId` is used unless the client has chosen one. */
  grant({ request, done }: Call, newId: string): void {
    const { id, ttl } = grantRequest.decode(request);
    this.forward('grant', { request: grantRequest.encode({ id: id === noLease ? newId : id, ttl }), done });
  }

  /** LeaseRevoke, or one request of LeaseKeepAlive. */
  changeLease(kind: 'renew' | 'revoke', { request, done }: Call): void {
    this.forward(kind, { request: leaseRequest.encode(leaseRequest.decode(request)), done });
  }

  /** LeaseTimeToLive. After a recent reading of the application's clock, it is a linearizable read. */
  timeToLive(call: Call): void {
    const { id, keys } = leaseRequest.decode(call.request);
    const answerAt = (timeMs: number) => this.#reader(call, (state) => describeLease(state, id, keys, timeMs));
    const throughLog = (): void =>
      this.#readClock(onSuccess(call.done, ({ timeMs }) => this.replica.local(answerAt(timeMs))));
    const reading = this.#reading;
    const fromMs = reading === undefined ? 0 : this.#turns.nowMs();
    if (reading === undefined || !isRecent(reading, fromMs)) {
      throughLog();
      return;
    }
    this.replica.linearizable(
      onSuccess(call.done, (state) => {
        const lease = state.leases.get(id);
        const timeMs = lease && timeOfCall(reading, fromMs, this.#turns.nowMs(), state, lease);
        // A read that waits for a large delete gets a later state, for which this time was not checked.
        if (lease !== undefined && (timeMs === undefined || isDeleting(state))) throughLog();
        else answerAt(timeMs ?? 0)(state);
      }),
    );
  }

  #readClock(done: Done<Pick<ClockReading, 'timeMs'>>): void {
    const sentAtMs = this.#turns.isSteady ? this.#turns.nowMs() : undefined;
    this.replica.command(
      'clock',
      undefined,
      onSuccess(done, ({ body }) => {
        const { timeMs } = clockReading.decode(body);
        if (sentAtMs !== undefined) this.#reading = { timeMs, sentAtMs, answeredAtMs: this.#turns.nowMs() };
        done({ timeMs });
      }),
    );
  }

  /** LeaseLeases. */
  leases(call: Call): void {
    const encode = (ids: readonly string[]): Uint8Array => leasesResponse.encode({ leases: ids.map((id) => ({ id })) });
    this.replica.linearizable(this.#reader(call, ({ deadlines }) => encodeEach(deadlines.values(), encode)));
  }

  /** Executes a call as a command of the log. */
  forward(kind: CommandKind, { request, done }: Call): void {
    this.#commands.command(
      kind,
      request,
      onSuccess(done, ({ revision, body }) => done({ revision, body: [body] })),
    );
  }

  /** Estimates the values that one operation of a write returns. */
  #replyBytesOf({ put, range, deleteRange }: Operation): number {
    if (put?.prevKv) return this.replica.sizeOf(put.key);
    const read = deleteRange?.prevKv ? deleteRange : range;
    if (read === undefined) return 0;
    // Locks and elections read one short key of a range in each transaction.
    return read.rangeEnd === '' || range?.limit === 1 ? this.replica.sizeOf(read.key) : rangeBytes / 8;
  }

  #reader(call: Call, read: (state: EtcdState) => Work<Parts>, slices = shortSlicesMax): Done<EtcdState> {
    return onSuccess(call.done, (state) => {
      const { revision } = state;
      const done: Done<Response> = (result) =>
        result === errors.deleting
          ? this.replica.afterDeletions(revision, this.#reader(call, read, slices))
          : call.done(result);
      const reading = isDeleting(state) ? { ...call, done } : call;
      this.scheduler.add(this.#read(reading, revision, () => read(state), slices));
    });
  }

  *#read(call: Call, revision: number, start: () => Work<Parts>, slices: number): Work<void> {
    if (yield* settle(call, revision, start(), slices)) return;
    // It starts again in its turn, so that it holds no partial response while it waits.
    const long = this.#readLong(call, revision, start());
    if (this.#longReads.push(long) === 1) this.scheduler.add(long);
  }

  *#readLong(call: Call, revision: number, work: Work<Parts>): Work<void> {
    yield* settle(call, revision, work, Infinity);
    this.#longReads.shift();
    if (this.#longReads[0] !== undefined) this.scheduler.add(this.#longReads[0]);
  }
}
