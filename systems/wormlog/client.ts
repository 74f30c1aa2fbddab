/** The typed client of WormLog. It runs a judged library in the caller's process (README.md, "Client"). */
import {
  type ClusterConfig,
  E,
  isInt,
  type Known,
  type Library,
  openLibrary,
  stack,
  type TypesOf,
} from '../../src/index.js';
import { wormspace } from '../wormspace/public/system.js';
import { logLayer } from './layer.js';
import { type Outcome, positionMax, type Request } from './shared.js';

const library = stack(logLayer, wormspace);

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

/** The result of a request, or why there is none. The promise never rejects. */
export type LogReply<A> = Promise<E.Either<LogFailure, A>>;

/** Where an entry is: concurrent appends of one client share a position. */
export interface LogPlace {
  readonly position: number;
  readonly index: number;
}

/** The options of `LogClient.open`. */
export interface LogClientOptions {
  /** By default 5,000. May be `Infinity`. */
  readonly timeoutMs?: number | undefined;
  /** The most entries that share a position. By default 256; 1 gives every entry its own. */
  readonly batchEntriesMax?: number;
}

type Settings = Readonly<Record<keyof LogClientOptions, number>>;
type Settle<A> = (reply: E.Either<LogFailure, A>) => void;

/** A batch is closed once it has this size. */
const batchBytesMax = 32 * 1024;

/** A request that timed out is still retried, so a dead cluster would otherwise make the library grow for ever. */
const requestsOpenMax = 2048;

const failed = (tag: LogFailure['tag'], known: Known, message: string) => E.left({ tag, known, message });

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

/** A client of a WormLog cluster. Requests may overlap. */
export class LogClient {
  readonly #options: Settings;
  /** The most bytes of a batch that a register can hold. */
  readonly #capacity: number;
  readonly #open = new Map<number, Settle<Outcome>>();
  #library: Library<TypesOf<typeof library>['message']> | undefined;
  #stopped: LogFailure | undefined;
  #nextId = 0;
  #batch: { readonly entry: Uint8Array; readonly settle: Settle<LogPlace> }[] = [];
  #batchBytes = 0;

  private constructor(options: Settings, capacity: number) {
    this.#options = options;
    this.#capacity = capacity;
  }

  /** Opens a client on a new UDP port. `Left`: why it cannot be opened, in one sentence. */
  static async open(
    config: ClusterConfig,
    { timeoutMs = 5000, batchEntriesMax = 256 }: LogClientOptions = {},
  ): Promise<E.Either<string, LogClient>> {
    if (!(timeoutMs > 0)) return E.left(`timeoutMs must be above 0, but is ${timeoutMs}`);
    if (!isInt(batchEntriesMax, 1, 65_536))
      return E.left(`batchEntriesMax must be from 1 to 65536, but is ${batchEntriesMax}`);
    const registerBytesMax = config.parameters.registerBytesMax ?? wormspace.parameters.registerBytesMax?.[0] ?? 0;
    const client = new LogClient({ timeoutMs, batchEntriesMax }, registerBytesMax - 1);
    const opened = await openLibrary(library, config, {
      onMessage: (message) => {
        if (message.tag !== 'reply') return;
        client.#open.get(message.id)?.(E.right(message.outcome));
        client.#open.delete(message.id);
      },
      onViolation: ({ code, rule }) => client.#stop('Violation', `the library stopped after ${code} (${rule})`),
    });
    if (E.isLeft(opened)) return opened;
    client.#library = opened.right;
    return E.right(client);
  }

  /** Appends an entry. An append that begins after another has ended gets a higher position. */
  async append(entry: Uint8Array): LogReply<LogPlace> {
    if (!(entry instanceof Uint8Array)) return failed('BadArgument', 'not executed', 'an entry must be a Uint8Array');
    const bytes = entry.length + 4;
    if (bytes > this.#capacity) {
      const message = `the entry has ${entry.length} bytes, but at most ${this.#capacity - 4} fit; raise registerBytesMax`;
      return failed('ValueTooLarge', 'not executed', message);
    }
    if (this.#batchBytes + bytes > Math.min(batchBytesMax, this.#capacity)) this.#flush();
    return new Promise((settle) => {
      if (this.#batch.push({ entry, settle }) === 1) setImmediate(() => this.#flush());
      this.#batchBytes += bytes;
      if (this.#batch.length === this.#options.batchEntriesMax) this.#flush();
    });
  }

  /** The entries at a position: none for a filled hole, and `null` if nothing is written there yet. */
  async read(position: number): LogReply<readonly Uint8Array[] | null> {
    const reply = await this.#send({ op: 'read', position });
    if (E.isLeft(reply)) return reply.left.tag === 'BeyondTail' ? E.right(null) : reply;
    return E.right(reply.right.is === 'empty' ? null : this.#entriesIn(reply.right));
  }

  /** Like `read`, but closes the position if nothing is written there. Its appender then takes another one. */
  async fill(position: number): LogReply<readonly Uint8Array[]> {
    return E.map((outcome: Outcome) => this.#entriesIn(outcome))(await this.#send({ op: 'fill', position }));
  }

  /** A position above those of all appends that have ended, and not above that of any append that begins later. */
  async tail(): LogReply<number> {
    return E.map((outcome: Outcome) => this.#positionIn(outcome))(await this.#send({ op: 'tail' }));
  }

  /** Removes the whole segments below `position`. Returns the first position that this trim keeps. */
  async trim(position: number): LogReply<number> {
    return E.map((outcome: Outcome) => this.#positionIn(outcome))(await this.#send({ op: 'trim', position }));
  }

  /** Fails the open requests and closes the socket. May be called again. */
  async close(): Promise<void> {
    this.#stop('Closed', 'the client was closed');
    await this.#library?.close();
  }

  #entriesIn(outcome: Outcome): readonly Uint8Array[] {
    return outcome.is === 'entry' ? unpacked(outcome.value) : [];
  }

  #positionIn(outcome: Outcome): number {
    return (outcome as Extract<Outcome, { is: 'at' }>).position;
  }

  #flush(): void {
    const batch = this.#batch;
    if (batch.length === 0) return;
    this.#batch = [];
    this.#batchBytes = 0;
    void this.#send({ op: 'append', value: packed(batch.map(({ entry }) => entry)) }).then((reply) => {
      for (const [index, { settle }] of batch.entries())
        settle(E.isLeft(reply) ? reply : E.right({ position: this.#positionIn(reply.right), index }));
    });
  }

  async #send(request: Request): LogReply<Outcome> {
    const position = 'position' in request ? request.position : 0;
    if (!isInt(position, 0, positionMax))
      return failed(
        'BadArgument',
        'not executed',
        `a position must be a whole number from 0 to ${positionMax}, but is ${position}`,
      );
    if (this.#stopped !== undefined) return E.left({ ...this.#stopped, known: 'not executed' });
    const id = this.#nextId++;
    if (this.#open.size >= requestsOpenMax || this.#library?.send({ tag: 'request', id, request }) !== true)
      return failed('Overloaded', 'not executed', `${this.#open.size} requests are open; wait until some have ended`);
    const { timeoutMs } = this.#options;
    let timer: NodeJS.Timeout | undefined;
    const reply = await new Promise<E.Either<LogFailure, Outcome>>((settle) => {
      this.#open.set(id, settle);
      const message = `no reply within ${timeoutMs} ms; check that a sequencer and a majority of the servers are running`;
      if (timeoutMs < 2 ** 31) timer = setTimeout(() => settle(failed('Timeout', 'unknown', message)), timeoutMs);
    });
    clearTimeout(timer);
    if (E.isLeft(reply)) return reply;
    const { is } = reply.right;
    if (is === 'beyondTail')
      return failed('BeyondTail', 'not executed', `position ${position} is beyond the tail of the log`);
    if (is === 'tooLarge')
      return failed('ValueTooLarge', 'not executed', 'the entry is too large; raise registerBytesMax');
    if (is !== 'trimmed') return reply;
    if (request.op === 'append')
      return failed('Trimmed', 'unknown', 'the position of the append was trimmed before it ended');
    return failed('Trimmed', 'not executed', `position ${position} was trimmed; read a later one`);
  }

  #stop(tag: LogFailure['tag'], message: string): void {
    this.#stopped ??= { tag, known: 'unknown', message };
    for (const settle of this.#open.values()) settle(E.left(this.#stopped));
    this.#open.clear();
  }
}
