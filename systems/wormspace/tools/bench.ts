/** The load of `ironkeel bench wormspace`: writes with a segment's token, and trims behind them. */

import { E } from '../../../src/host/index.js';
import { type BenchTool, startRequests } from '../../../src/tools/index.js';
import { type RegisterReply, WormSpaceClient } from '../client/client.js';
import { addressOf, segmentSize } from '../shared/addresses.js';
import type { Token } from '../shared/tokens.js';

interface Lease {
  readonly segment: number;
  readonly token: RegisterReply<Token>;
  started: number;
  finished: number;
}

/** Gives each client a segment of its own to fill. */
class Writers {
  readonly #leases = new Map<WormSpaceClient, Lease>();
  /** Ascending, because a set keeps the order of insertion. */
  readonly #unfinished = new Set<number>();
  #nextSegment = 0;

  async write(client: WormSpaceClient, value: Uint8Array, timeoutMs: number): RegisterReply<unknown> {
    const current = this.#leases.get(client);
    const lease = current !== undefined && current.started < segmentSize ? current : this.#lease(client);
    const address = addressOf(lease.segment, lease.started++);
    const token = await lease.token;
    const reply = E.isLeft(token) ? token : await client.write(address, value, { token: token.right, timeoutMs });
    if (++lease.finished === segmentSize) {
      this.#unfinished.delete(lease.segment);
      const [lowest = this.#nextSegment] = this.#unfinished;
      if (lowest > lease.segment) void client.trim(lowest - 1);
    }
    return reply;
  }

  #lease(client: WormSpaceClient): Lease {
    const segment = this.#nextSegment++;
    const token = client.alloc(segment, Buffer.from(client.address)).then(() => client.captureSegment(segment));
    const lease = { segment, token, started: 0, finished: 0 };
    this.#unfinished.add(segment);
    this.#leases.set(client, lease);
    return lease;
  }
}

export const bench: BenchTool = {
  flags: ['--nodes', '--keys', '--value-bytes'],
  start: ({ config }, settings) => {
    const writers = new Writers();
    const value = new Uint8Array(settings.valueBytes);
    return startRequests(settings, {
      open: () => WormSpaceClient.open(config),
      request: (client, { timeoutMs }) => writers.write(client, value, timeoutMs),
    });
  },
};
