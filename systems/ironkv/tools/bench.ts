/** The load of `ironkeel bench kv`. */

import type { LoadSettings, MeasuredLoad } from '../../../src/define/tools/bench.js';
import type { ToolContext } from '../../../src/define/tools/context.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';
import type { Operation } from '../../../src/tools/bench/load-clients.js';
import { preloadRecords } from '../../../src/tools/bench/preload.js';
import { inTurns, startLoad } from '../../../src/tools/bench/store-load.js';
import { operationsOf, type StoreRequests } from '../../../src/tools/bench/workload.js';
import * as kv from '../client/client.js';
import { addressingOf } from '../client/groups.js';
import type { Command } from '../shared/commands.js';
import { openAdministrator } from './client.js';

/** Zero-padded, so that keys sort in numeric order. */
const keyOf = (n: number): Uint8Array => Buffer.from(`key-${String(n).padStart(9, '0')}`);

const preload = async (options: kv.ClientOptions, value: Uint8Array, records: number): Promise<void> => {
  const client = await kv.KvStoreClient.open(options);
  if (E.isLeft(client)) throw new Error(client.left);
  await preloadRecords(records, (record) => client.right.set(keyOf(record), value));
  await client.right.close();
};

const moveTimeoutMs = 60_000;

/** Gives each host an equal share of the records' keys. */
const spread = async (config: ToolContext['config'], hosts: readonly EndPoint[], records: number): Promise<void> => {
  const administrator = await openAdministrator(config);
  try {
    for (const [i, recipient] of hosts.entries()) {
      const lo = keyOf(Math.floor((i * records) / hosts.length));
      const moved = await administrator.shard({ lo, hi: null, recipient }, moveTimeoutMs);
      if (E.isLeft(moved)) throw new Error(moved.left.message);
    }
  } finally {
    await administrator.close();
  }
};

const requestsOf = (value: Uint8Array): StoreRequests<Command, kv.Settlement> => {
  const accept = isExpected(value.length);
  const reads = (first: number, count: number): Operation<Command, kv.Settlement> => {
    const asked = { tag: 'get', key: keyOf(first) } as const;
    return count === 1 ? { asked, accept } : { asked, accept, next: reads(first + 1, count - 1) };
  };
  return {
    read: (n) => reads(n, 1),
    // Like YCSB on Redis: list the keys, then read their values one by one.
    scan: (first, count) => ({
      asked: { tag: 'keys', key: keyOf(first), count },
      accept: (told) => told.tag === 'outcome' && told.outcome.tag === 'keys' && told.outcome.keys.length === count,
      next: reads(first, count),
    }),
    write: (n) => ({ asked: { tag: 'set', key: keyOf(n), value, when: 'always' }, accept }),
  };
};

/** Writes the records, and starts the load. */
export const startBench = async ({ config, socket }: ToolContext, settings: LoadSettings): Promise<MeasuredLoad> => {
  const { op, valueBytes, records, workload } = settings;
  const options = { ...socket, ...addressingOf(config) };
  if (options.groups !== undefined) await spread(config, options.hosts, records);
  const value = new Uint8Array(valueBytes).fill(0x78);
  await preload(options, value, records);
  const requests = requestsOf(value);
  const operation: (client: number, sequence: number) => Operation<Command, kv.Settlement> =
    workload === undefined
      ? inTurns(op === 'get' ? requests.read : requests.write, records)
      : operationsOf(workload, records, requests);
  return startLoad<Command, kv.Settlement>(settings, {
    openPort: () => kv.ClientPort.open(options),
    operation,
  });
};

/** Whether a read returned a full-length value, or a write succeeded. */
const isExpected =
  (valueBytes: number) =>
  (settlement: kv.Settlement): boolean => {
    if (settlement.tag !== 'outcome') return false;
    const { outcome } = settlement;
    return outcome.tag === 'value' ? outcome.value?.length === valueBytes : outcome.tag === 'done' && outcome.done;
  };
