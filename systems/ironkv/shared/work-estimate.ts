/**
 * Estimates the bytes that requests copy or send before they execute, to limit the size of a step or of a group's entry
 * (README.md, "What the host adds"). No result depends on it.
 */
import { type Command, textOfKey } from './commands.js';
import type { KvMessage } from './messages.js';

/** The stored values, as far as the estimate needs them. */
export interface Stored {
  /** An upper bound of their lengths. */
  readonly longest: number;
  get(key: string): { readonly length: number } | undefined;
}

/** What a key in the answer to `keys` counts. A longer one makes the estimate too low by a bounded factor. */
const listedKeyBytes = 1024;

/** The estimate for a sequence of messages that have not been executed yet. */
export class WorkEstimate {
  readonly #stored: Stored;
  /** Values up to this length count as 0. */
  readonly #shortMax: number;
  /** The longest value that a message so far carries or pads. */
  #carried = 0;
  /** Bytes that the messages so far append. */
  #appended = 0;
  /** The keys with long values that were appended to. Only the first append to each may copy the value. */
  #grown: Set<string> | undefined;
  #earlier: WorkEstimate | undefined;

  /** `earlier` has counted messages that may not be executed yet either. */
  constructor(stored: Stored, shortMax: number, earlier?: WorkEstimate) {
    this.#stored = stored;
    this.#shortMax = shortMax;
    this.#earlier = earlier;
    if (earlier !== undefined) earlier.#earlier = undefined;
  }

  /** Adds a message to the sequence, and returns its bytes. */
  add(message: KvMessage): number {
    if (message.tag === 'request') return this.#addCommand(message.command);
    if (message.tag !== 'deliver' || message.body.tag !== 'delegate') return 0;
    let bytes = 0;
    for (const { value } of message.body.pairs) bytes += this.#carry(value.length);
    return bytes;
  }

  #addCommand(command: Command): number {
    switch (command.tag) {
      case 'get':
      case 'increment':
        return this.#valueAt(command.key);
      case 'keys':
        return this.#long(command.count * listedKeyBytes);
      case 'append':
        return this.#append(command.key, command.value.length);
      case 'set':
      case 'setWithTtl':
        return this.#carry(command.value.length);
      case 'compareAndSet':
        return this.#carry(command.value.length) + this.#long(command.old?.length ?? 0);
      case 'overwrite':
        return Math.max(this.#carry(command.at + command.value.length), this.#valueAt(command.key));
      case 'readAll':
        return command.reads.reduce((bytes, read) => bytes + this.#addCommand(read), 0);
      case 'togetherCounted':
      case 'together':
      case 'togetherIf': {
        let bytes = 0;
        for (const { value } of command.expected) bytes += this.#long(value?.length ?? 0);
        for (const part of command.commands) bytes += this.#addCommand(part);
        return bytes;
      }
      default:
        return 0;
    }
  }

  #append(key: Uint8Array, length: number): number {
    this.#appended += length;
    const copyBytes = this.#valueAt(key);
    if (copyBytes === 0) return 0;
    this.#grown ??= new Set();
    const { size } = this.#grown;
    // The first key's copy is free, or a value above a step's limit would get only one append in each step.
    return this.#grown.add(textOfKey(key)).size > size && size > 0 ? copyBytes : this.#long(length);
  }

  /**
   * The length of the key's value after the messages so far, or 0 if it is short. It misses values from earlier pieces
   * that those messages settle or take back.
   */
  #valueAt(key: Uint8Array): number {
    const earlier = this.#earlier;
    const carried = earlier === undefined ? this.#carried : Math.max(this.#carried, earlier.#carried);
    const appended = earlier === undefined ? this.#appended : this.#appended + earlier.#appended;
    // The table is searched only if something in it may be long enough.
    if (Math.max(carried, this.#stored.longest) + appended <= this.#shortMax) return 0;
    return this.#long(Math.max(this.#stored.get(textOfKey(key))?.length ?? 0, carried) + appended);
  }

  #carry(length: number): number {
    if (length > this.#carried) this.#carried = length;
    return this.#long(length);
  }

  #long(length: number): number {
    return length > this.#shortMax ? length : 0;
  }
}
