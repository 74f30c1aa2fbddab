/** `ironkeel bench rsm`: three replica processes under a closed loop of clients. */

import { diskOf } from '../../../src/harness/bench/disk.js';
import type { Operation } from '../../../src/harness/bench/load-clients.js';
import { measured } from '../../../src/harness/bench/measure.js';
import { preloadRecords } from '../../../src/harness/bench/preload.js';
import { inTurns, loadFields, nodesFor, type StoreLoad, startLoad } from '../../../src/harness/bench/store-load.js';
import { operationsOf, type StoreRequests } from '../../../src/harness/bench/workload.js';
import { ProcessCluster } from '../../../src/harness/processes/process-cluster.js';
import { equalBytes } from '../../../src/spec/bytes.js';
import { E } from '../../../src/spec/prelude.js';
import type { Runner } from '../../../src/system/define-system.js';
import type { CheckLevel } from '../../../src/system/serve.js';
import * as rsm from '../index.js';
import type { LoadOptions } from './closed-loop.js';

/** What is measured. */
export interface RsmBench extends StoreLoad {
  /** Replicas. */
  readonly nodes: number;
  readonly check: CheckLevel;
  /** Whose steps the nodes take. */
  readonly run: Runner;
  readonly app: 'kv' | 'counter';
  /** Where CPU profiles of the replicas go, if anywhere. */
  readonly profileDir: string | undefined;
  /** Where the replicas write journals, if anywhere. */
  readonly journal: string | undefined;
  /** Whether what nodes answer is on the disk. */
  readonly durable: boolean | undefined;
  /** Whether replicas and clients have keys. */
  readonly keys: boolean | undefined;
}

const targetOf = ({ name, replicas, keys }: ProcessCluster, bench: RsmBench) => ({
  ...{ cluster: name, replicas, keys },
  datagramBytesMax: bench.datagramBytesMax ?? 8192,
});

const keyOf = (n: number): Uint8Array => Buffer.from(`key-${String(n).padStart(6, '0')}`);

/** Stores what will be read. Throws where that fails. */
export const preload = async (options: rsm.ClientOptions, valueBytes: number, keys: number): Promise<void> => {
  const client = await rsm.RsmClient.open(options);
  if (E.isLeft(client)) throw new Error(client.left);
  const store = new rsm.KvClient(client.right);
  const value = new Uint8Array(valueBytes).fill(0x78);
  await preloadRecords(keys, (record) => store.set(keyOf(record), value));
  await client.right.close();
};

/** Whether a reply is accepted by `judge`; of replies with equal bytes, which come in long runs, it is asked once. */
const remembering = (judge: (reply: Uint8Array) => boolean): LoadOptions['accept'] => {
  let accepted: Uint8Array | undefined;
  return (reply) => {
    if (accepted !== undefined && equalBytes(accepted, reply)) return true;
    if (!judge(reply)) return false;
    accepted = new Uint8Array(reply);
    return true;
  };
};

/** Whether a reply is what a read of a whole value, or a write, should get. */
const toldBy = (op: 'get' | 'set', valueBytes: number): LoadOptions['accept'] =>
  remembering((reply) => {
    const decoded = rsm.decodeReply(reply);
    if (E.isLeft(decoded)) return false;
    const { right: told } = decoded;
    return op === 'get' ? told.tag === 'value' && told.value?.length === valueBytes : told.tag === 'done' && told.done;
  });

const ending =
  (accept: LoadOptions['accept']) =>
  (outcome: rsm.Outcome): boolean =>
    outcome.tag === 'reply' && accept(outcome.value);

/** The store keeps its keys in no order that a client knows: a scan names them, and reads all at one moment. */
const scanOf = (first: number, count: number, valueBytes: number): Operation<rsm.Asked, rsm.Outcome> => {
  const commands = Array.from({ length: count }, (_, i) => ({ tag: 'get', key: keyOf(first + i) }) as const);
  const accept = ending((reply) => {
    const decoded = rsm.decodeReply(reply);
    const replies = E.isRight(decoded) && decoded.right.tag === 'all' ? decoded.right.replies : null;
    return replies?.length === count && replies.every((one) => one.tag === 'value' && one.value?.length === valueBytes);
  });
  return { asked: { reads: rsm.encodeCommand({ tag: 'all', expected: [], commands }) }, accept };
};

const storeRequests = (valueBytes: number): StoreRequests<rsm.Asked, rsm.Outcome> => {
  const value = new Uint8Array(valueBytes).fill(0x78);
  const [isRead, isWritten] = [ending(toldBy('get', valueBytes)), ending(toldBy('set', valueBytes))];
  return {
    read: (n) => ({ asked: { reads: rsm.encodeCommand({ tag: 'get', key: keyOf(n) }) }, accept: isRead }),
    write: (n) => ({
      asked: rsm.encodeCommand({ tag: 'set', key: keyOf(n), value, when: 'always' }),
      accept: isWritten,
    }),
    scan: (first, count) => scanOf(first, count, valueBytes),
  };
};

const increment: Operation<rsm.Asked, rsm.Outcome> = {
  asked: new Uint8Array(0),
  accept: ending((reply) => E.isRight(rsm.decodeCount(reply))),
};

/** What clients do, by client and sequence. */
type Operations = (client: number, sequence: number) => Operation<rsm.Asked, rsm.Outcome>;

/** Gets or Sets of the key-value store for clients that use `keys` keys in turn. */
export const requestsOf = (
  { op, valueBytes }: Pick<RsmBench, 'op' | 'valueBytes'>,
  keys: number,
): Pick<LoadOptions, 'request' | 'accept'> => {
  const { read, write } = storeRequests(valueBytes);
  const operation = inTurns(op === 'get' ? read : write, keys);
  return { request: (client, sequence) => operation(client, sequence).asked, accept: toldBy(op, valueBytes) };
};

const operationsFor = ({ app, op, workload, records, valueBytes }: RsmBench): Operations => {
  if (app === 'counter') return () => increment;
  const requests = storeRequests(valueBytes);
  if (workload !== undefined) return operationsOf(workload, records, requests);
  return inTurns(op === 'get' ? requests.read : requests.write, records);
};

/** Runs it; the fields of the result. Throws where a node did not start. */
export const benchRsm = async (bench: RsmBench): Promise<Readonly<Record<string, unknown>>> => {
  const { nodes, check, run, app, op, workload, records, valueBytes, profileDir, journal, durable, keys } = bench;
  const disk = diskOf(durable === true);
  const cluster = await ProcessCluster.start({
    ...{ name: 'bench', nodes, application: app, check, run, journal, keys },
    ...disk.cluster,
    ...nodesFor(bench),
    profileDir,
  });
  const target = targetOf(cluster, bench);
  if (app === 'kv' && (op === 'get' || workload !== undefined)) await preload(target, valueBytes, records);
  const load = await startLoad<rsm.Asked, rsm.Outcome>(bench, {
    openPort: () => rsm.ClientPort.open(target),
    operation: operationsFor(bench),
  });
  return {
    bench: 'rsm',
    ...(await measured(cluster, load, bench)),
    ...disk.fields,
    ...(keys && { keys }),
    ...{ nodes, check, run, app },
    ...loadFields(bench),
  };
};
