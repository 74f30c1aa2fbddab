/** The commands between MULTI and EXEC of one connection, and the keys that it watches. */
import type { Expected } from '../key-value/commands.js';
import { compact } from '../spec/bytes.js';
import type { Plan } from './execution.js';
import { argumentBytes } from './resp-parser.js';
import { errorReply, ok, type Reply } from './resp-reply.js';

/** What EXEC has the store execute at one moment. */
export interface Gathered {
  readonly plans: readonly Plan[];
  readonly expected: readonly Expected[];
  /** What they hold. */
  readonly bytes: number;
}

/** What a command that waits, or a key that is watched, costs besides its arguments. */
const entryBytes = 512;

/** Nothing of it is executed before EXEC, and nothing at all where a command was refused or the client is gone. */
export class Transaction {
  #plans: Plan[] | undefined;
  #spoilt = false;
  #watched: Expected[] = [];
  #plansBytes = 0;
  #watchedBytes = 0;

  get isOpen(): boolean {
    return this.#plans !== undefined;
  }

  /** Bytes of the commands that wait, and of what watched keys held. */
  get heldBytes(): number {
    return this.#plansBytes + this.#watchedBytes;
  }

  /** MULTI. */
  begin(): Reply {
    if (this.isOpen) return errorReply('ERR MULTI calls can not be nested');
    this.#plans = [];
    return ok;
  }

  /**
   * The arguments of a command that is to wait, counted until the end. Copies: a view would keep all that was read with
   * it, for as long as the client likes.
   */
  keep(args: readonly Uint8Array[]): readonly Uint8Array[] {
    this.#plansBytes += args.reduce((sum, arg) => sum + arg.length + argumentBytes, entryBytes);
    return args.map((arg) => new Uint8Array(arg));
  }

  /** A command that waits for EXEC, of arguments that were kept. */
  add(plan: Plan): Reply {
    this.#plans?.push(plan);
    return { tag: 'simple', text: 'QUEUED' };
  }

  /** A command was refused, so that EXEC will be. */
  spoil(): void {
    this.#spoilt ||= this.isOpen;
  }

  /** From now on EXEC takes place only if the key holds what it holds. */
  watch({ key, value }: Expected): void {
    this.#watched.push({ key: compact(key), value: value && compact(value) });
    this.#watchedBytes += key.length + (value?.length ?? 0) + entryBytes + 2 * argumentBytes;
  }

  /** EXEC: what is to be executed, or why nothing is. It is over in any case. */
  take(): Gathered | Reply {
    const plans = this.#plans;
    if (plans === undefined) return errorReply('ERR EXEC without MULTI');
    const gathered = { plans, expected: this.#watched, bytes: this.heldBytes };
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

  /** UNWATCH, and the end of all. */
  end(): void {
    this.#plans = undefined;
    this.#plansBytes = 0;
    this.#spoilt = false;
    this.unwatch();
  }

  /** Forgets what was watched; commands that wait go on waiting. */
  unwatch(): void {
    this.#watched = [];
    this.#watchedBytes = 0;
  }
}
