/** The commands that one connection has queued since MULTI, and the keys that it watches. */
import { textOfKey } from '../key-value/commands.js';
import { compact } from '../spec/bytes.js';
import type { Args } from './arguments.js';
import { argumentBytes } from './resp-parser.js';
import { errorReply, ok, type Reply } from './resp-reply.js';
import type { Condition } from './store.js';

/** A command that waits for EXEC. `C` is the type of an entry in the command table. */
export interface Queued<C> {
  readonly name: string;
  readonly command: C;
  readonly args: Args;
}

/** A transaction that is ready to be executed. */
export interface Gathered<C> {
  readonly queued: readonly Queued<C>[];
  readonly watched: readonly Condition[];
  /** The memory that both hold. */
  readonly bytes: number;
}

/** The memory of a queued command or a watched key, besides its arguments. */
const entryBytes = 512;

const queuedReply: Reply = { tag: 'simple', text: 'QUEUED' };

/** Nothing is executed before EXEC, and nothing at all if a command was refused or the client disconnects. */
export class Transaction<C> {
  #queued: Queued<C>[] | undefined;
  #spoilt = false;
  readonly #watched = new Map<string, Condition>();
  #queuedBytes = 0;
  #watchedBytes = 0;

  get isOpen(): boolean {
    return this.#queued !== undefined;
  }

  /** The memory of the queued commands and the watched keys. */
  get heldBytes(): number {
    return this.#queuedBytes + this.#watchedBytes;
  }

  /** MULTI. */
  begin(): Reply {
    if (this.isOpen) return errorReply('ERR MULTI calls can not be nested');
    this.#queued = [];
    return ok;
  }

  /** Queues a command. Its arguments are copied, because a view would keep the whole read buffer in memory. */
  add({ name, command, args }: Queued<C>, extraBytes = 0): Reply {
    this.#queuedBytes += args.reduce((sum, arg) => sum + arg.length + argumentBytes, entryBytes + extraBytes);
    this.#queued?.push({ name, command, args: args.map((arg) => new Uint8Array(arg)) });
    return queuedReply;
  }

  /** Notes that a command was refused, so that EXEC fails. */
  spoil(): void {
    this.#spoilt ||= this.isOpen;
  }

  /** Whether a WATCH since the last EXEC, DISCARD or UNWATCH has named this key. */
  isWatching(key: Uint8Array): boolean {
    return this.#watched.has(textOfKey(key));
  }

  /** Makes EXEC depend on a key that is not watched yet. */
  watch(condition: Condition): void {
    const { key, value } = condition;
    this.#watched.set(textOfKey(key), { ...condition, key: compact(key), value: value && compact(value) });
    this.#watchedBytes += 2 * key.length + (value?.length ?? 0) + entryBytes + 2 * argumentBytes;
  }

  /** EXEC: ends the transaction, and returns it or the reason why it is not executed. */
  take(): Gathered<C> | Reply {
    const queued = this.#queued;
    if (queued === undefined) return errorReply('ERR EXEC without MULTI');
    const gathered = { queued, watched: [...this.#watched.values()], bytes: this.heldBytes };
    const spoilt = this.#spoilt;
    this.end();
    return spoilt ? errorReply('EXECABORT Transaction discarded because of previous errors.') : gathered;
  }

  /** DISCARD. */
  discard(): Reply {
    if (!this.isOpen) return errorReply('ERR DISCARD without MULTI');
    this.end();
    return ok;
  }

  /** Drops the queued commands and the watched keys. */
  end(): void {
    this.#queued = undefined;
    this.#queuedBytes = 0;
    this.#spoilt = false;
    this.unwatch();
  }

  /** UNWATCH. */
  unwatch(): void {
    this.#watched.clear();
    this.#watchedBytes = 0;
  }
}
