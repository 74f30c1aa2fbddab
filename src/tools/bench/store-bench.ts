/** The benchmark of a system that has a store and no load of its own. */

import { withClient } from '../../define/tools/answer.js';
import type { BenchTool } from '../../define/tools/bench.js';
import type { StoreClient, StoreTool } from '../../define/tools/store.js';
import { E } from '../../spec/prelude.js';
import { requestTimeoutMs } from './closed-loop.js';
import type { Operation } from './load-clients.js';
import { preloadRecords } from './preload.js';
import { type Asked, isReply, portOf } from './requests.js';
import { inTurns, startLoad } from './store-load.js';
import type { Ending } from './tally.js';
import { operationsOf, type StoreRequests } from './workload.js';

type StoreOperation = Operation<Asked<StoreClient>, Ending>;

const keyOf = (record: number): Uint8Array => Buffer.from(`key-${String(record).padStart(9, '0')}`);

const requestsOf = (value: Uint8Array): StoreRequests<Asked<StoreClient>, Ending> => {
  const wrongValue = E.left({
    tag: 'WrongValue',
    message: 'the value is not the one written',
    known: 'executed',
  } as const);
  const read = (record: number): StoreOperation => ({
    asked: async (store) => {
      const reply = await store.get(keyOf(record));
      return E.isRight(reply) && reply.right?.length !== value.length ? wrongValue : reply;
    },
    accept: isReply,
  });
  const scan = (first: number, count: number): StoreOperation =>
    count <= 1 ? read(first) : { ...read(first), next: scan(first + 1, count - 1) };
  return { read, scan, write: (record) => ({ asked: (store) => store.set(keyOf(record), value), accept: isReply }) };
};

/** Gets, Sets and the YCSB workloads over `store`. A scan reads its records one after the other. */
export const storeBench = (store: StoreTool): BenchTool => ({
  flags: ['--op', '--workload', '--records', '--value-bytes', '--nodes', '--keys'],
  start: async (context, settings) => {
    const { op, workload, records, valueBytes, timeoutMs = requestTimeoutMs } = settings;
    const value = new Uint8Array(valueBytes).fill(0x78);
    if (op === 'get' || workload !== undefined)
      await withClient(store.open(context, requestTimeoutMs), (client) =>
        preloadRecords(records, (record) => client.set(keyOf(record), value)),
      );
    const requests = requestsOf(value);
    return startLoad<Asked<StoreClient>, Ending>(settings, {
      openPort: async () => E.map(portOf<StoreClient>)(await store.open(context, timeoutMs)),
      operation:
        workload === undefined
          ? inTurns(op === 'get' ? requests.read : requests.write, records)
          : operationsOf(workload, records, requests),
    });
  },
});
