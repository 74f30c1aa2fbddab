/** `ironkeel bench kv`: one host of IronKV in a process of its own under a closed loop of clients. */

import { diskOf } from '../../../src/harness/bench/disk.js';
import type { Operation } from '../../../src/harness/bench/load-clients.js';
import { measured } from '../../../src/harness/bench/measure.js';
import { preloadRecords } from '../../../src/harness/bench/preload.js';
import { inTurns, loadFields, nodesFor, type StoreLoad, startLoad } from '../../../src/harness/bench/store-load.js';
import { operationsOf, type StoreRequests } from '../../../src/harness/bench/workload.js';
import { ProcessCluster } from '../../../src/harness/processes/process-cluster.js';
import { E } from '../../../src/spec/prelude.js';
import type { Runner } from '../../../src/system/define-system.js';
import type { CheckLevel } from '../../../src/system/serve.js';
import * as kv from '../index.js';

/** What is measured. */
export interface KvBench extends StoreLoad {
  readonly check: CheckLevel;
  /** Whose steps the nodes take. */
  readonly run: Runner;
  /** Where a CPU profile of the host goes, if anywhere. */
  readonly profileDir: string | undefined;
  /** Where the host writes its journal, if anywhere. */
  readonly journal: string | undefined;
  /** Whether what nodes answer is on the disk. */
  readonly durable: boolean | undefined;
}

/** In the order of their numbers. */
const keyOf = (n: number): Uint8Array => Buffer.from(`key-${String(n).padStart(9, '0')}`);

const preload = async (options: kv.ClientOptions, value: Uint8Array, records: number): Promise<void> => {
  const client = await kv.KvStoreClient.open(options);
  if (E.isLeft(client)) throw new Error(client.left);
  await preloadRecords(records, (record) => client.right.set(keyOf(record), value));
  await client.right.close();
};

const requestsOf = (value: Uint8Array): StoreRequests<kv.Command, kv.Settlement> => {
  const accept = isExpected(value.length);
  const reads = (first: number, count: number): Operation<kv.Command, kv.Settlement> => {
    const asked = { tag: 'get', key: keyOf(first) } as const;
    return count === 1 ? { asked, accept } : { asked, accept, next: reads(first + 1, count - 1) };
  };
  return {
    read: (n) => reads(n, 1),
    // As YCSB asks Redis: for the keys, then for one value after the other.
    scan: (first, count) => ({
      asked: { tag: 'keys', key: keyOf(first), count },
      accept: (told) => told.tag === 'outcome' && told.outcome.tag === 'keys' && told.outcome.keys.length === count,
      next: reads(first, count),
    }),
    write: (n) => ({ asked: { tag: 'set', key: keyOf(n), value, when: 'always' }, accept }),
  };
};

/** Runs it; the fields of the result. Throws where the host did not start. */
export const benchKv = async (bench: KvBench): Promise<Readonly<Record<string, unknown>>> => {
  const { check, run, op, valueBytes, records, workload, profileDir, journal, durable } = bench;
  const disk = diskOf(durable === true);
  const cluster = await ProcessCluster.start({
    name: 'bench',
    system: 'ironkv',
    nodes: 1,
    check,
    run,
    journal,
    ...disk.cluster,
    ...nodesFor(bench),
    profileDir,
  });
  const options = { cluster: cluster.name, hosts: cluster.replicas, datagramBytesMax: bench.datagramBytesMax ?? 8192 };
  const value = new Uint8Array(valueBytes).fill(0x78);
  await preload(options, value, records);
  const requests = requestsOf(value);
  const operation: (client: number, sequence: number) => Operation<kv.Command, kv.Settlement> =
    workload === undefined
      ? inTurns(op === 'get' ? requests.read : requests.write, records)
      : operationsOf(workload, records, requests);
  const load = await startLoad<kv.Command, kv.Settlement>(bench, {
    openPort: () => kv.ClientPort.open(options),
    operation,
  });
  return {
    bench: 'kv',
    ...(await measured(cluster, load, bench)),
    ...disk.fields,
    ...{ nodes: 1, check, run, app: 'kv' },
    ...{ ...loadFields(bench), keys: bench.records },
  };
};

/** A read finds a whole value, and a write takes place. */
const isExpected =
  (valueBytes: number) =>
  (settlement: kv.Settlement): boolean => {
    if (settlement.tag !== 'outcome') return false;
    const { outcome } = settlement;
    return outcome.tag === 'value' ? outcome.value?.length === valueBytes : outcome.tag === 'done' && outcome.done;
  };
