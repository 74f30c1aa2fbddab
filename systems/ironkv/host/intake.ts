/** Limits the packets of a step by count and by value size, to keep steps short (README.md, "What the host adds"). */
import type { Packet } from '../../../src/spec/packet.js';
import type { Command } from '../shared/commands.js';
import { isTogether, textOfKey, versionsIn } from '../shared/commands.js';
import type { Parameters } from '../shared/configuration.js';
import type { KvMessage } from '../shared/messages.js';
import type { OrderedTable } from './ordered-table.js';
import type { KvIo } from './step-scope.js';

/** How many packets a message counts as. Each part of a `together` costs about as much as one packet. */
const countOf = (message: KvMessage): number => {
  if (message.tag !== 'request' || !isTogether(message.command)) return 1;
  const { command } = message;
  return Math.max(versionsIn(command).length + command.expected.length + command.commands.length, 1);
};

/** Receives the packets for each step. */
export class Intake {
  readonly #receiveMax: number;
  readonly #stepBytesMax: number;
  /** Values above this size are long. A full step of short values cannot exceed `stepBytesMax`. */
  readonly #shortMax: number;
  readonly #table: OrderedTable;
  /** The longest value that a packet of the step carries. */
  #carried = 0;
  /** Bytes that the step appends. */
  #appended = 0;

  constructor({ receiveMax, stepBytesMax }: Parameters, table: OrderedTable) {
    this.#receiveMax = receiveMax;
    this.#stepBytesMax = stepBytesMax;
    this.#shortMax = Math.floor(stepBytesMax / receiveMax);
    this.#table = table;
  }

  /** Receives the packets for a new step. */
  take(io: KvIo): readonly Packet<KvMessage>[] {
    this.#carried = 0;
    this.#appended = 0;
    const packets: Packet<KvMessage>[] = [];
    for (let count = 0, bytes = 0; count < this.#receiveMax && bytes <= this.#stepBytesMax; ) {
      const packet = io.receiveAll(1)[0];
      if (packet === undefined) break;
      packets.push(packet);
      count += countOf(packet.message);
      bytes += this.#longBytesOf(packet.message);
    }
    return packets;
  }

  /** Bytes of the long values that the message carries or asks for. */
  #longBytesOf(message: KvMessage): number {
    if (message.tag === 'request') return this.#longBytesOfCommand(message.command);
    if (message.tag !== 'deliver' || message.body.tag !== 'delegate') return 0;
    let bytes = 0;
    for (const { value } of message.body.pairs) bytes += this.#carry(value.length);
    return bytes;
  }

  #longBytesOfCommand(command: Command): number {
    switch (command.tag) {
      case 'get':
        return this.#asked(command.key);
      case 'append':
        this.#appended += command.value.length;
        return this.#long(command.value.length);
      case 'set':
      case 'setWithTtl':
        return this.#carry(command.value.length);
      case 'compareAndSet':
        return this.#carry(command.value.length) + this.#long(command.old?.length ?? 0);
      case 'overwrite':
        return this.#carry(command.at + command.value.length);
      case 'together':
      case 'togetherIf': {
        let bytes = 0;
        for (const { value } of command.expected) bytes += this.#long(value?.length ?? 0);
        for (const part of command.commands) bytes += this.#longBytesOfCommand(part);
        return bytes;
      }
      default:
        return 0;
    }
  }

  /**
   * Estimates the value's size when the step reads it, or returns 0 if it is short. The estimate misses values from
   * earlier pieces that the step settles or takes back.
   */
  #asked(key: Uint8Array): number {
    // The table is searched only if something in it may be long enough.
    const carried = this.#carried + this.#appended;
    if (carried <= this.#shortMax && this.#table.longest + this.#appended <= this.#shortMax) return 0;
    const stored = this.#table.get(textOfKey(key))?.length ?? 0;
    return this.#long(Math.max(stored, this.#carried) + this.#appended);
  }

  #carry(length: number): number {
    if (length > this.#carried) this.#carried = length;
    return this.#long(length);
  }

  #long(length: number): number {
    return length > this.#shortMax ? length : 0;
  }
}
