/**
 * The clients of `ironkeel plants --everywhere`. They race for registers, and record a history of the key-value model.
 */

import { E } from '../../../src/host/index.js';
import { judgeHistory, newHistory, type ServiceTool } from '../../../src/tools/index.js';
import { WormSpaceClient } from '../client/client.js';
import { addressOf, firstSegmentOf } from '../shared/addresses.js';
import type { Token } from '../shared/tokens.js';

const clientCount = 3;

/** The registers in use in each segment. A small number makes allocations and captures frequent. */
const registersPerSegment = 16;

const readBackTimeoutMs = 60_000;

const textOf = (value: Uint8Array | null): string | null => value && Buffer.from(value).toString();

class Race {
  readonly history = newHistory();
  /** The value that some client was told, by address. */
  readonly acknowledged = new Map<number, string>();
  isRunning = true;
  /** The register that all clients are trying to write. */
  #position = 0;
  #writes = 0;

  async run(client: WormSpaceClient, number: number): Promise<void> {
    let allocated: { readonly segment: number; readonly token: Token | undefined } | undefined;
    while (this.isRunning) {
      const position = this.#position;
      const segment = Math.floor(position / registersPerSegment);
      if (allocated?.segment !== segment) {
        if (E.isLeft(await client.alloc(segment, Uint8Array.of(number)))) continue;
        const captured = segment % clientCount === number ? await client.captureSegment(segment) : undefined;
        allocated = { segment, token: captured && E.isRight(captured) ? captured.right : undefined };
        if (captured !== undefined) await this.#trimElsewhere(client, segment, number);
      }
      const address = addressOf(segment, position % registersPerSegment);
      await this.#read(client, address);
      if (await this.#write(client, address, allocated.token)) this.#position = Math.max(this.#position, position + 1);
    }
  }

  /** Trims happen in another space, so that every acknowledged value can be read back. */
  async #trimElsewhere(client: WormSpaceClient, segment: number, number: number): Promise<void> {
    await client.alloc(firstSegmentOf(1) + segment, Uint8Array.of(number));
    await client.trim(firstSegmentOf(1) + segment);
  }

  async #read(client: WormSpaceClient, address: number): Promise<void> {
    const id = this.history.call(client.address, { op: 'get', key: String(address), args: [] });
    const reply = await client.read(address);
    if (E.isLeft(reply)) this.history.gaveUp(id);
    else this.history.returned(id, textOf(reply.right));
  }

  /** A write with a unique value is a compare-and-set from an absent key. */
  async #write(client: WormSpaceClient, address: number, token: Token | undefined): Promise<boolean> {
    const value = String(this.#writes++);
    const id = this.history.call(client.address, { op: 'cas', key: String(address), args: [null, value] });
    let reply = await client.write(address, Buffer.from(value), token && { token });
    if (E.isLeft(reply) && reply.left.tag === 'TokenSpent') reply = await client.write(address, Buffer.from(value));
    if (E.isLeft(reply)) {
      this.history.gaveUp(id);
      return false;
    }
    const winner = textOf(reply.right) as string;
    this.history.returned(id, winner === value);
    if (!this.acknowledged.has(address)) this.acknowledged.set(address, winner);
    return true;
  }
}

const countLost = async (client: WormSpaceClient, acknowledged: ReadonlyMap<number, string>): Promise<number> => {
  const found = await Promise.all(
    [...acknowledged].map(async ([address, value]) => {
      const reply = await client.read(address, { timeoutMs: readBackTimeoutMs });
      if (E.isLeft(reply) && reply.left.tag === 'Timeout') throw new Error(`address ${address}: ${reply.left.message}`);
      return E.isRight(reply) && textOf(reply.right) === value;
    }),
  );
  return found.filter((isKept) => !isKept).length;
};

export const service: ServiceTool = {
  nodes: 3,
  start: async ({ config }) => {
    const open = async (): Promise<WormSpaceClient> => {
      const opened = await WormSpaceClient.open(config);
      if (E.isLeft(opened)) throw new Error(opened.left);
      return opened.right;
    };
    const race = new Race();
    const clients = await Promise.all(Array.from({ length: clientCount }, open));
    const running = Promise.all(clients.map((client, i) => race.run(client, i).finally(() => client.close())));
    return {
      history: race.history,
      stop: async () => {
        race.isRunning = false;
        await running;
      },
      lost: async () => {
        const reader = await open();
        return countLost(reader, race.acknowledged).finally(() => reader.close());
      },
      judge: () => judgeHistory('kv', race.history),
    };
  },
};
