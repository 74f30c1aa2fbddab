/** The clients of `ironkeel plants --everywhere`. They append entries and ask for the tail. */

import {
  type Call,
  type ClusterConfig,
  checkLinearizability,
  E,
  type Model,
  O,
  type Result,
} from '../../../src/index.js';
import { newHistory, type ServiceTool } from '../../../src/tools/index.js';
import { LogClient } from '../client.js';

const clientCount = 3;
const readBackTimeoutMs = 60_000;

/** The state is the lowest position that is still free. Positions may be skipped. */
const positions: Model<number, Call, Result> = {
  name: 'log positions',
  init: 0,
  step: (end, { op }, position = end) =>
    typeof position === 'number' && position >= end ? O.some(position + Number(op === 'append')) : O.none,
  stateKey: (end) => end,
  describe: ({ op }, position) => `${op} -> ${position}`,
  describeState: String,
};

const open = async (config: ClusterConfig, timeoutMs?: number): Promise<LogClient> => {
  const opened = await LogClient.open(config, { timeoutMs });
  if (E.isLeft(opened)) throw new Error(opened.left);
  return opened.right;
};

class Appends {
  readonly history = newHistory();
  isRunning = true;
  /** The position of each acknowledged entry. */
  readonly #acknowledged = new Map<string, number>();

  async run(client: LogClient, name: string): Promise<void> {
    for (let i = 0; this.isRunning; i++) {
      const op = i % 5 === 4 ? 'tail' : 'append';
      const entry = `${name} ${i}`;
      const id = this.history.call(name, { op, key: '', args: [] });
      const reply = op === 'tail' ? await client.tail() : await client.append(Buffer.from(entry));
      if (reply._tag === 'Left') this.history.gaveUp(id);
      else if (typeof reply.right === 'number') this.history.returned(id, reply.right);
      else {
        this.history.returned(id, reply.right.position);
        this.#acknowledged.set(entry, reply.right.position);
      }
    }
  }

  async countLost(reader: LogClient): Promise<number> {
    const found = await Promise.all(
      [...this.#acknowledged].map(async ([entry, position]) => {
        const reply = await reader.read(position);
        if (E.isLeft(reply) && reply.left.tag === 'Timeout')
          throw new Error(`position ${position}: ${reply.left.message}`);
        return E.isRight(reply) && Buffer.concat(reply.right ?? []).toString() === entry;
      }),
    );
    return found.filter((isKept) => !isKept).length;
  }
}

export const service: ServiceTool = {
  nodes: 3,
  start: async ({ config }) => {
    const load = new Appends();
    const clients = await Promise.all(Array.from({ length: clientCount }, () => open(config)));
    const running = Promise.all(clients.map((client, i) => load.run(client, `c${i}`).finally(() => client.close())));
    return {
      history: load.history,
      stop: async () => {
        load.isRunning = false;
        await running;
      },
      lost: async () => {
        const reader = await open(config, readBackTimeoutMs);
        return load.countLost(reader).finally(() => reader.close());
      },
      judge: () => checkLinearizability(positions, load.history.operations()).answer,
    };
  },
};
