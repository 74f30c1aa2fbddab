/** The etcd gateway as a subject of a comparison, with unary calls up to the limits of docs/etcd.md. */
import { createHash } from 'node:crypto';
import type { Random } from '../../../src/platform/random.js';
import type { ProcessCluster } from '../../../src/tools/processes/process-cluster.js';
import type { Reply } from '../../etcd/client.js';
import { connect, portOf } from '../../etcd/processes.js';
import { RandomCalls } from '../../etcd/random-calls.js';
import { type Episode, inChunks, type Scale, type Session, type Subject, sizeUpTo, textOf, times } from './subject.js';

/** A method and its request, which may depend on the store's latest revision. */
type Call = readonly [name: string, request: object | ((revision: number) => object)];

const requestBytesMax = 1.5 * 2 ** 20;
const operationsMax = 128;
const keyReadsMax = 50_000;
const lease = '77';

/** Without the server's identity, the order of sets and the time that a lease has run. Long texts become digests. */
const comparable = (reply: Reply): unknown =>
  JSON.parse(
    JSON.stringify(reply, (name, value) => {
      if (name === 'header') return value.revision;
      if (name === 'keys' || name === 'leases') return value.map((item: unknown) => JSON.stringify(item)).sort();
      if (typeof value === 'string' && value.length > 200) return createHash('sha1').update(value).digest('hex');
      return name === 'TTL' && reply.grantedTTL !== undefined ? Math.ceil(value / 1000) : value;
    }),
  );

const open = async (cluster: ProcessCluster): Promise<Session<Call>> => {
  const client = await connect(portOf(cluster.node('r1')));
  const revision = async (): Promise<number> => Number((await client.call('KV/Range', { key: '?' })).header?.revision);
  return {
    send: async ([name, request]) =>
      comparable(await client.call(name, typeof request === 'function' ? request(await revision()) : request)),
    close: () => client.close(),
  };
};

const everything = { key: '\0', rangeEnd: '\0' };

const reads: readonly Call[] = [
  ['KV/Range', { ...everything, countOnly: true }],
  ['KV/Range', { ...everything, limit: 20 }],
  ['Lease/LeaseLeases', {}],
];

const emptying: readonly Call[] = [
  ['KV/DeleteRange', everything],
  ['Lease/LeaseRevoke', { ID: lease }],
  // This read waits until a large delete has ended.
  ['KV/Range', everything],
  ['KV/Compact', (revision: number) => ({ revision, physical: true })],
];

const putting = (keys: readonly string[], fields: { readonly value: string; readonly lease?: string }): Call[] => {
  const fitting = Math.floor(requestBytesMax / (fields.value.length + (keys[0]?.length ?? 0) + 64));
  return inChunks(keys, Math.max(1, Math.min(operationsMax, fitting))).map((chunk) => [
    'KV/Txn',
    { success: chunk.map((key) => ({ requestPut: { key, ...fields } })) },
  ]);
};

const smallCalls = (random: Random): Episode<Call> => {
  const calls = new RandomCalls(random);
  const requests = times(60, (i): Call => {
    calls.revision = 1 + (i >> 1);
    return calls.next();
  });
  return { name: 'small calls', requests: [...emptying, ...requests], reads };
};

const largeCalls = (random: Random, { bytesMax, countMax }: Scale): Episode<Call> => {
  const count = sizeUpTo(random, keyReadsMax, countMax);
  const keyBytes = random.chance(0.7) ? 0 : sizeUpTo(random, 65_536, bytesMax / count / 4);
  const value = textOf(random, sizeUpTo(random, requestBytesMax, bytesMax / count / 2));
  const keyAt = (i: number): string => `/registry/${String(i).padStart(6, '0')}`.padEnd(keyBytes, 'k');
  const some = (fields: object): object => Object.fromEntries(Object.entries(fields).filter(() => random.chance(0.3)));
  const operation = (span: number): ((i: number) => object) => {
    const range = (i: number) => ({ key: keyAt((i * span) % count), rangeEnd: keyAt(((i * span) % count) + span) });
    const options = some({
      keysOnly: true,
      countOnly: true,
      limit: span >> 1,
      sortTarget: random.int(0, 4),
      sortOrder: 2,
    });
    const previous = some({ prevKv: true });
    return random.pick([
      (i: number) => ({ requestRange: { ...range(i), ...options } }),
      (i: number) => ({ requestDeleteRange: { ...range(i), ...previous } }),
      (i: number) => ({ requestPut: { key: keyAt(i), value, ...previous } }),
      (i: number) => ({ requestTxn: { compare: [{ ...range(i), target: 0, result: 1, version: 0 }] } }),
    ]);
  };
  const transaction = (): Call => {
    const entryBytes = value.length + keyBytes + 20;
    const length = sizeUpTo(random, operationsMax, bytesMax / entryBytes);
    const span = sizeUpTo(random, count, Math.min(2 * countMax, bytesMax / entryBytes) / length);
    const success = times(length, operation(span));
    const write = random.chance(0.5) ? [{ requestPut: { key: '/marker' } }] : [];
    return ['KV/Txn', { success: [...success.slice(write.length), ...write] }];
  };
  const all = { key: keyAt(0), rangeEnd: keyAt(count) };
  const call = (): Call =>
    random.pick<() => Call>([
      transaction,
      transaction,
      transaction,
      () => ['KV/Range', { ...all, ...some({ keysOnly: true, sortTarget: random.int(0, 4), sortOrder: 2 }) }],
      () => ['KV/DeleteRange', { ...all, ...some({ prevKv: true }) }],
      () => ['Lease/LeaseTimeToLive', { ID: lease, keys: true }],
      () => ['Lease/LeaseRevoke', { ID: lease }],
    ])();
  const writes = putting(times(count, keyAt), { value, ...some({ lease }) });
  return {
    name: `large calls on ${count} keys of ${keyAt(0).length} bytes, with values of ${value.length}`,
    requests: [...emptying, ['Lease/LeaseGrant', { ID: lease, TTL: 9000 }], ...writes, ...times(3, call)],
    reads,
  };
};

/** The application `etcd` on an engine. */
export const etcdOn = (system: string): Subject<Call> => ({
  options: () => ({ system, application: 'etcd', serveFlags: () => ['--etcd', '0'] }),
  open,
  episode: (random, scale) => (random.chance(0.2) ? smallCalls(random) : largeCalls(random, scale)),
  filling: (count) => {
    const keys = times(count, (i) => `key:${String(i).padStart(16, '0')}`);
    return { name: `${count} keys`, requests: putting(keys, { value: 'v'.repeat(100) }), reads };
  },
});
