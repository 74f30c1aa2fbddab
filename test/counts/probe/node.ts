/** A preload for `serve`. It runs a workload against the node in virtual time, and then kills the process. */
import { type Client, clientOf, httpBankClient, type Ports } from './clients.ts';
import { heapAtNextCollection } from './large-heap.ts';
import { keptBytes, order, report, reportCalls, reportFiles, startCounting, takeCalls } from './meter.ts';
import { repeat, settleMs } from './pacing.ts';
import { sleep, useVirtualTime } from './virtual-time.ts';

const entryAt = (i: number, bytes = 128): readonly [string, string] => [
  `key:${String(i).padStart(12, '0')}`,
  String(i).padStart(bytes, 'v'),
];

const entries = (from: number, count: number) => Array.from({ length: count }, (_, i) => entryAt(from + i));

const requestCount = 200;
const httpCount = 50;
const batchSize = 100;
const largeEntry = entryAt(0, 100_000);
const largeReadCpuMs = 10;

const workloads: Readonly<Record<string, (client: Client, ports: Ports) => Promise<void>>> = {
  requests: async (client, { http }) => {
    await sleep(settleMs);
    await client.write([entryAt(-1)]);
    await repeat(1, () => client.read(entryAt(-1)));
    takeCalls();
    await repeat(requestCount, (i) => client.write([entryAt(i)]));
    reportCalls(`${order.name}: ${requestCount} writes`);
    await repeat(requestCount, (i) => client.read(entryAt(i)));
    reportCalls(`${order.name}: ${requestCount} reads`);
    await repeat(10, (i) => client.write(entries(requestCount + i * batchSize, batchSize)));
    reportCalls(`${order.name}: 10 batches of ${batchSize} writes`);
    if (http === undefined) return;
    const web = httpBankClient(http);
    await repeat(1, () => web.read(entryAt(0)));
    takeCalls();
    await repeat(httpCount, (i) => web.write([entryAt(-2 - i)]));
    reportCalls(`${order.name}: ${httpCount} HTTP writes`);
    await repeat(httpCount, (i) => web.read(entryAt(i)));
    reportCalls(`${order.name}: ${httpCount} HTTP reads`);
  },
  memory: async (client) => {
    const keptAfter = async (from: number, count: number): Promise<number> => {
      await repeat(count / batchSize, (i) => client.write(entries(from + i * batchSize, batchSize)));
      await sleep(settleMs);
      return keptBytes();
    };
    const before = await keptAfter(0, 5_000);
    const value = (await keptAfter(5_000, 20_000)) - before;
    report({ row: `${order.name}: 20,000 more keys`, unit: 'bytes', value, parts: {} });
  },
  'large heap': async () => {
    const value = await heapAtNextCollection(200);
    report({
      row: `${order.name}: size at which 200 MiB of objects are next collected`,
      unit: 'bytes',
      value,
      parts: {},
    });
  },
  'large reads': async (client) => {
    await sleep(settleMs);
    await client.write([entryAt(1), largeEntry]);
    await sleep(settleMs);
    await repeat(420, () => client.read(largeEntry), largeReadCpuMs);
    // A write syncs the reads before it too.
    await client.write([entryAt(2)]);
  },
  restart: async (client) => {
    await client.read(entryAt(1));
    reportCalls(order.name);
  },
};

const run = async (ports: Ports): Promise<void> => {
  await sleep(1);
  if (order.workload === 'requests') reportFiles(`${order.name}: files that serve loads`, takeCalls());
  await workloads[order.workload ?? '']?.(await clientOf(ports), ports);
  process.stdout.write('finished\n', () => process.kill(process.pid, 'SIGKILL'));
};

useVirtualTime();
if (order.workload === 'requests' || order.workload === 'restart') startCounting();

const write = process.stderr.write.bind(process.stderr);
process.stderr.write = (line: string, ...rest: never[]): boolean => {
  // The node reports an unhandled rejection, and exits.
  if (String(line).includes('"event":"ready"')) void run(JSON.parse(String(line)) as Ports);
  return write(line, ...rest);
};
