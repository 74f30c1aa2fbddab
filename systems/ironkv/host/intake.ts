/** Limits the packets of a step by count and by value size, to keep steps short (README.md, "What the host adds"). */

import type { Packet } from '../../../src/spec/packet.js';
import { isTogether, versionsIn } from '../shared/commands.js';
import type { Parameters } from '../shared/configuration.js';
import type { KvMessage } from '../shared/messages.js';
import { WorkEstimate } from '../shared/work-estimate.js';
import type { OrderedTable } from './ordered-table.js';
import type { KvIo } from './step-scope.js';

/** How many packets a message counts as. Each part of a `together` costs about as much as one packet. */
const countOf = (message: KvMessage): number => {
  if (message.tag !== 'request') return 1;
  const { command } = message;
  if (command.tag === 'readAll') return Math.max(command.reads.length, 1);
  if (!isTogether(command)) return 1;
  return Math.max(versionsIn(command).length + command.expected.length + command.commands.length, 1);
};

/** Receives the packets for each step. */
export class Intake {
  readonly #receiveMax: number;
  readonly #stepBytesMax: number;
  /** Values above this size are long. A full step of short values cannot exceed `stepBytesMax`. */
  readonly #shortMax: number;
  readonly #table: OrderedTable;

  constructor({ receiveMax, stepBytesMax }: Parameters, table: OrderedTable) {
    this.#receiveMax = receiveMax;
    this.#stepBytesMax = stepBytesMax;
    this.#shortMax = Math.floor(stepBytesMax / receiveMax);
    this.#table = table;
  }

  /** Receives the packets for a new step. */
  take(io: KvIo): readonly Packet<KvMessage>[] {
    const estimate = new WorkEstimate(this.#table, this.#shortMax);
    const packets: Packet<KvMessage>[] = [];
    for (let count = 0, bytes = 0; count < this.#receiveMax && bytes <= this.#stepBytesMax;) {
      const packet = io.receiveAll(1)[0];
      if (packet === undefined) break;
      packets.push(packet);
      count += countOf(packet.message);
      bytes += estimate.add(packet.message);
    }
    return packets;
  }
}
