/** Batches appends and reads the library's replies. It has no clock and no socket, so the simulator runs it too. */
import {
  type ClientEffects,
  E,
  type EndPoint,
  type InFlight,
  InFlightCore,
  type Known,
} from '../../src/client/index.js';
import type { Message, Outcome, Request } from './shared.js';

/** Why a request failed. `known` says whether it took effect. */
export interface LogFailure {
  readonly tag:
    | 'BadArgument'
    | 'ValueTooLarge'
    | 'BeyondTail'
    | 'Trimmed'
    | 'Timeout'
    | 'Overloaded'
    | 'Closed'
    | 'Violation';
  readonly known: Known;
  readonly message: string;
}

/** The result of any request. */
export interface LogResult {
  readonly position: number;
  /** The place of an appended entry in its position. */
  readonly index: number;
  /** What a read or a fill found; `null` if nothing is written. */
  readonly entries: readonly Uint8Array[] | null;
}

interface Settings {
  readonly library: EndPoint;
  readonly batchEntriesMax: number;
  /** The most bytes of a batch that a register can hold. */
  readonly capacity: number;
}

type Pending = InFlight<Request, 'unsent' | 'sent'>;

/** The library is a stack, so its type also has the lower layer's messages. */
type Received = Message | { readonly tag: 'lower' };

/** A batch is closed once it has this size. */
const batchBytesMax = 32 * 1024;

/** A request that timed out is still retried, so a dead cluster would otherwise make the library grow for ever. */
const requestsOpenMax = 2048;

/** A failed request. */
export const failed = (tag: LogFailure['tag'], known: Known, message: string): E.Either<LogFailure, never> =>
  E.left({ tag, known, message });

const packed = (entries: readonly Uint8Array[]): Uint8Array => {
  const bytes = Buffer.alloc(entries.reduce((sum, { length }) => sum + 4 + length, 0));
  let at = 0;
  for (const entry of entries) {
    at = bytes.writeUInt32BE(entry.length, at);
    bytes.set(entry, at);
    at += entry.length;
  }
  return bytes;
};

const unpacked = (value: Uint8Array): readonly Uint8Array[] => {
  const bytes = Buffer.from(value);
  const entries: Uint8Array[] = [];
  for (let at = 0; at + 4 <= bytes.length; at += 4 + bytes.readUInt32BE(at))
    entries.push(bytes.subarray(at + 4, at + 4 + bytes.readUInt32BE(at)));
  return entries;
};

const resultOf = (request: Request, index: number, outcome: Outcome): E.Either<LogFailure, LogResult> => {
  const position = 'position' in request ? request.position : 0;
  switch (outcome.is) {
    case 'at':
      return E.right({ position: outcome.position, index, entries: null });
    case 'entry':
      return E.right({ position, index, entries: unpacked(outcome.value) });
    case 'hole':
      return E.right({ position, index, entries: [] });
    case 'empty':
      return E.right({ position, index, entries: null });
    case 'beyondTail':
      return request.op === 'read'
        ? E.right({ position, index, entries: null })
        : failed('BeyondTail', 'not executed', `position ${position} is beyond the tail of the log`);
    case 'tooLarge':
      return failed('ValueTooLarge', 'not executed', 'the entry is too large; raise registerBytesMax');
    case 'trimmed':
      return request.op === 'append'
        ? failed('Trimmed', 'unknown', 'the position of the append was trimmed before it ended')
        : failed('Trimmed', 'not executed', `position ${position} was trimmed; read a later one`);
  }
};

/** The core of `LogClient`. The value of an `append` is one entry. */
export class LogCore extends InFlightCore<Message, Request, LogFailure, LogResult, Pending['state']> {
  readonly #settings: Settings;
  /** The requests that each open message to the library carries, by its ID. */
  readonly #open = new Map<number, readonly Pending[]>();
  readonly #batch = new Map<Pending, Uint8Array>();
  #batchBytes = 0;
  #nextMessage = 0;

  constructor(effects: ClientEffects<Message, E.Either<LogFailure, LogResult>>, settings: Settings) {
    super(effects, 1);
    this.#settings = settings;
  }

  onPacket(source: EndPoint, message: Received): void {
    if (message.tag !== 'reply' || !this.isServer(source)) return;
    const carried = this.#open.get(message.id) ?? [];
    this.#open.delete(message.id);
    for (const [index, pending] of carried.entries())
      this.finish(pending, resultOf(pending.asked, index, message.outcome));
  }

  /** Sends the appends that have been collected. */
  flush(nowMs: number): void {
    const batch = this.#batch;
    if (batch.size > 0) this.#send({ op: 'append', value: packed([...batch.values()]) }, [...batch.keys()], nowMs);
    batch.clear();
    this.#batchBytes = 0;
  }

  protected isServer(source: EndPoint): boolean {
    return source === this.#settings.library;
  }

  protected initialState(): 'unsent' {
    return 'unsent';
  }

  protected begin(pending: Pending, nowMs: number): void {
    const { asked } = pending;
    if (asked.op === 'append') this.#collect(pending, asked.value, nowMs);
    else this.#send(asked, [pending], nowMs);
  }

  /** The library repeats requests by itself. This only reports a refusal, which `begin` may not do. */
  protected retry(pending: Pending): void {
    this.finish(
      pending,
      failed('Overloaded', 'not executed', `${this.#open.size} requests are open; wait until some have ended`),
    );
  }

  protected abandon(pending: Pending): boolean {
    this.#batch.delete(pending);
    return pending.state === 'sent';
  }

  #collect(pending: Pending, entry: Uint8Array, nowMs: number): void {
    const { capacity, batchEntriesMax } = this.#settings;
    const bytes = entry.length + 4;
    if (this.#batchBytes + bytes > Math.min(batchBytesMax, capacity)) this.flush(nowMs);
    this.#batch.set(pending, entry);
    this.#batchBytes += bytes;
    if (this.#batch.size === batchEntriesMax || this.effects.defer === undefined) this.flush(nowMs);
    else if (this.#batch.size === 1) this.effects.defer();
  }

  #send(request: Request, carried: readonly Pending[], nowMs: number): void {
    const id = this.#nextMessage++;
    const isTaken =
      this.#open.size < requestsOpenMax && this.effects.send([this.#settings.library], { tag: 'request', id, request });
    if (isTaken) this.#open.set(id, carried);
    for (const pending of carried) {
      if (isTaken) pending.state = 'sent';
      else this.retryLater(pending, nowMs);
    }
  }
}
