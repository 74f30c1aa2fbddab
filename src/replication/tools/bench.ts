/** The load of `ironkeel bench rsm`. */

import type { LoadSettings, MeasuredLoad } from '../../define/tools/bench.js';
import type { ToolContext } from '../../define/tools/context.js';
import { UsageError } from '../../platform/outcome.js';
import { equalBytes } from '../../spec/bytes.js';
import { E } from '../../spec/prelude.js';
import type { Operation } from '../../tools/bench/load-clients.js';
import { preloadRecords } from '../../tools/bench/preload.js';
import { inTurns, startLoad } from '../../tools/bench/store-load.js';
import { operationsOf, type StoreRequests } from '../../tools/bench/workload.js';
import { etcdApplication } from '../applications.js';
import * as rsm from '../client/client.js';
import { decodeCount } from '../shared/applications/counter.js';
import { decodeReply, encodeCommand } from '../shared/applications/kv.js';

/** The requests of a load. */
export interface LoadRequests {
  /** The next request. */
  readonly request: (client: number, sequence: number) => rsm.Asked;
  /** Whether a reply is what the request should get. */
  readonly accept: (reply: Uint8Array) => boolean;
}

const keyOf = (n: number): Uint8Array => Buffer.from(`key-${String(n).padStart(6, '0')}`);

/** Writes the keys that the benchmark will read. Throws on failure. */
export const preload = async (options: rsm.ClientOptions, valueBytes: number, keys: number): Promise<void> => {
  const client = await rsm.RsmClient.open(options);
  if (E.isLeft(client)) throw new Error(client.left);
  const store = new rsm.KvClient(client.right);
  const value = new Uint8Array(valueBytes).fill(0x78);
  await preloadRecords(keys, (record) => store.set(keyOf(record), value));
  await client.right.close();
};

/** Caches the last reply that `judge` accepted, because identical replies come in long runs. */
const remembering = (judge: (reply: Uint8Array) => boolean): LoadRequests['accept'] => {
  let accepted: Uint8Array | undefined;
  return (reply) => {
    if (accepted !== undefined && equalBytes(accepted, reply)) return true;
    if (!judge(reply)) return false;
    accepted = new Uint8Array(reply);
    return true;
  };
};

/** Returns a check of replies: a `get` must return a value of `valueBytes` bytes, and a `set` must succeed. */
const acceptsReplyTo = (op: 'get' | 'set', valueBytes: number): LoadRequests['accept'] =>
  remembering((reply) => {
    const decoded = decodeReply(reply);
    if (E.isLeft(decoded)) return false;
    const { right: told } = decoded;
    return op === 'get' ? told.tag === 'value' && told.value?.length === valueBytes : told.tag === 'done' && told.done;
  });

const ending =
  (accept: LoadRequests['accept']) =>
  (outcome: rsm.Outcome): boolean =>
    outcome.tag === 'reply' && accept(outcome.value);

/** The store has no key order, so a scan lists its keys and reads them in one transaction. */
const scanOf = (first: number, count: number, valueBytes: number): Operation<rsm.Asked, rsm.Outcome> => {
  const commands = Array.from({ length: count }, (_, i) => ({ tag: 'get', key: keyOf(first + i) }) as const);
  const accept = ending((reply) => {
    const decoded = decodeReply(reply);
    const replies = E.isRight(decoded) && decoded.right.tag === 'all' ? decoded.right.replies : null;
    return replies?.length === count && replies.every((one) => one.tag === 'value' && one.value?.length === valueBytes);
  });
  return { asked: { reads: encodeCommand({ tag: 'all', expected: [], commands }) }, accept };
};

const storeRequests = (valueBytes: number): StoreRequests<rsm.Asked, rsm.Outcome> => {
  const value = new Uint8Array(valueBytes).fill(0x78);
  const [isRead, isWritten] = [ending(acceptsReplyTo('get', valueBytes)), ending(acceptsReplyTo('set', valueBytes))];
  return {
    read: (n) => ({ asked: { reads: encodeCommand({ tag: 'get', key: keyOf(n) }) }, accept: isRead }),
    write: (n) => ({
      asked: encodeCommand({ tag: 'set', key: keyOf(n), value, when: 'always' }),
      accept: isWritten,
    }),
    scan: (first, count) => scanOf(first, count, valueBytes),
  };
};

const increment: Operation<rsm.Asked, rsm.Outcome> = {
  asked: new Uint8Array(0),
  accept: ending((reply) => E.isRight(decodeCount(reply))),
};

/** What clients do, by client and sequence. */
type Operations = (client: number, sequence: number) => Operation<rsm.Asked, rsm.Outcome>;

/** Generates `get` or `set` requests that cycle through `keys` keys. */
export const requestsOf = ({ op, valueBytes }: Pick<LoadSettings, 'op' | 'valueBytes'>, keys: number): LoadRequests => {
  const { read, write } = storeRequests(valueBytes);
  const operation = inTurns(op === 'get' ? read : write, keys);
  return { request: (client, sequence) => operation(client, sequence).asked, accept: acceptsReplyTo(op, valueBytes) };
};

const operationsFor = ({ op, workload, records, valueBytes }: LoadSettings): Operations => {
  const requests = storeRequests(valueBytes);
  if (workload !== undefined) return operationsOf(workload, records, requests);
  return inTurns(op === 'get' ? requests.read : requests.write, records);
};

/** Writes the records that will be read, and starts the load. */
export const startBench = async ({ config, socket }: ToolContext, settings: LoadSettings): Promise<MeasuredLoad> => {
  if (config.application === etcdApplication)
    throw new UsageError('bench has no load for the application etcd. Use etcdctl check perf against serve --etcd.');
  const { op, workload, records, valueBytes } = settings;
  const target = { ...socket, replicas: config.nodes.map(({ address }) => address) };
  const isCounter = config.application === 'counter';
  if (!isCounter && (op === 'get' || workload !== undefined)) await preload(target, valueBytes, records);
  return startLoad<rsm.Asked, rsm.Outcome>(settings, {
    openPort: () => rsm.ClientPort.open(target),
    operation: isCounter ? () => increment : operationsFor(settings),
  });
};
