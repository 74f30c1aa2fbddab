/** A full store on real nodes, whose keys are overwritten during a checkpoint, a backup and a state transfer. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';
import { txnRequest } from '../../src/etcd/api/messages.js';
import { versionBytes } from '../../src/etcd/store/charges.js';
import { type EtcdState, initialState } from '../../src/etcd/store/state.js';
import { systemDisk } from '../../src/host/disk.js';
import { readSnapshot, writeSnapshot } from '../../src/node/storage/state-file.js';
import { type KvState, kv } from '../../src/replication/shared/applications/kv.js';
import { packedBytes } from '../../src/replication/shared/applications/kv-quota.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import type { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { TestClient } from '../etcd/client.js';
import { ironkeel, portOf, scratch } from '../etcd/processes.js';
import { PipelinedClient } from '../redis/pipelined-client.js';
import { expectHealthy, startStore } from './processes.js';
import { peakMebibytes } from './resident.js';

const keyOf = (n: number): string => `key:${String(n).padStart(16, '0')}`;
const valueFor = ({ valueBytes = 100 }: FullStore, byte = 118): Uint8Array => new Uint8Array(valueBytes).fill(byte);
const firstRevision = { createRevision: 1, modRevision: 1, version: 1, lease: '0' };
const versionOf = (n: number, value: Uint8Array) => ({ key: keyOf(n), ...firstRevision, value });

/** Overwrites of one such value make a checkpoint due at little cost. */
const long = new Uint8Array(400_000).fill(118);

/** Returns whether the write was taken. */
type Write = (keys: readonly string[], bytes: Uint8Array) => Promise<boolean>;

const stores = {
  kv: {
    keysIn: (quotaBytes: number, value: Uint8Array): number =>
      Math.floor((quotaBytes - 2 ** 19) / packedBytes(keyOf(0), value)),
    filler: (count: number, value: Uint8Array, hasTtls = false) => {
      const values = kv.initial.values.withMutations((draft) => {
        for (let n = 0; n < count; n++) draft.set(keyOf(n), value);
      });
      const dataBytes = count * packedBytes(keyOf(0), value);
      const ttls = hasTtls ? Math.floor(Math.max(2 ** 23, dataBytes / 8) / 100) : 0;
      const ends = kv.initial.ends.withMutations((draft) => {
        for (let n = 0; n < ttls; n++) draft.set(keyOf(n), 2 ** 50 + n);
      });
      const quota = { usedBytes: dataBytes + 100 * ttls, ttlBytes: 100 * ttls };
      return (app: KvState) => ({ ...app, values, ends, quota: { ...app.quota, ...quota } });
    },
    writer: (node: NodeProcess): Write => {
      const client = new PipelinedClient(node.respPort);
      onTestFinished(() => client.close());
      return async (keys, bytes) => {
        const text = Buffer.from(bytes).toString();
        return (await client.ask('MSET', ...keys.flatMap((key) => [key, text]))) === '+OK';
      };
    },
  },
  etcd: {
    // An overwrite needs room until it is compacted.
    keysIn: (quotaBytes: number, value: Uint8Array): number =>
      Math.floor((quotaBytes - 2 ** 22) / versionBytes({ hasPackedCharges: true }, versionOf(0, value))),
    filler: (count: number, value: Uint8Array) => {
      const live = initialState.live.withMutations((draft) => {
        for (let n = 0; n < count; n++) draft.set(keyOf(n), versionOf(n, value));
      });
      return (app: EtcdState) => ({ ...app, live, usedBytes: count * versionBytes(app, versionOf(0, value)) });
    },
    writer: (node: NodeProcess): Write => {
      const client = new TestClient(portOf(node));
      return async (keys, bytes) => {
        const success = keys.map((key) => ({ put: { key, value: bytes } }));
        const { error } = await client.call('KV/Txn', txnRequest.encode({ success }));
        if (error === undefined) return true;
        const { header } = await client.call('KV/Range', { key: '?' });
        await client.call('KV/Compact', { revision: header?.revision, physical: true });
        return false;
      };
    },
  },
};

const eventOf = (node: NodeProcess, name: string) => node.log().findLast(({ event }) => event === name);

const checkpointsOf = (cluster: ProcessCluster, id: string): string[] => {
  const directory = cluster.dataDirOf(cluster.node(id));
  return readdirSync(directory)
    .filter((name) => name.startsWith('state.'))
    .map((name) => join(directory, name));
};

const metricOf = async (node: NodeProcess, name: string): Promise<number> => {
  const url = `http://127.0.0.1:${eventOf(node, 'metrics')?.port}/metrics`;
  const text = await fetch(url).then((reply) => reply.text(), String);
  return Number(new RegExp(`^ironkeel_${name} (\\d+)`, 'm').exec(text)?.[1]);
};

/** One run. */
export interface FullStore {
  readonly system: string;
  readonly application: keyof typeof stores;
  /** The container is imitated: V8 enforces the heap that Node would choose, and the test checks the peak. */
  readonly mebibytes: number;
  readonly memoryBytesMax?: number;
  /** 100 by default. */
  readonly valueBytes?: number;
  /** Whether a `kv` store also has all the TTLs that it takes above its quota. */
  readonly hasTtls?: boolean;
}

/** Writes the keys into the checkpoints of a new cluster, which costs far less than sending them. */
const stoppedAndFull = async (run: FullStore) => {
  const { system, application, mebibytes, memoryBytesMax } = run;
  // The preload would otherwise turn off the bundle, from which users' nodes start.
  vi.stubEnv('IRONKEEL_BUNDLE', 'on');
  onTestFinished(() => void vi.unstubAllEnvs());
  const cluster = await startStore({
    system,
    application,
    memoryBytesMax,
    nodes: 3,
    resp: application === 'kv',
    serveFlags: () => ['--metrics', '0', ...(application === 'etcd' ? ['--etcd', '0'] : [])],
    execArgv: [
      `--max-old-space-size=${mebibytes / 2}`,
      `--max-semi-space-size=${Math.min(32, mebibytes / 128)}`,
      `--import=data:text/javascript,process.constrainedMemory=()=>${mebibytes}*2**20`,
    ],
  });
  const count = stores[application].keysIn(eventOf(cluster.node('r1'), 'quota').limitBytes, valueFor(run));
  await Promise.all(cluster.nodes.map((node) => node.end('SIGTERM')));
  const filled = stores[application].filler(count, valueFor(run), run.hasTtls);
  for (const { id } of cluster.nodes) {
    const [path] = checkpointsOf(cluster, id);
    const { head, state } = readSnapshot(systemDisk, path).right;
    const { machine } = (system === 'wormpaxos' ? state.upper : state).executor;
    machine.app = filled(machine.app);
    writeSnapshot(systemDisk, path, head, state);
  }
  return { cluster, count };
};

/** Returns the number of keys, and for each phase the overwrites and the nodes' peaks so far, in MiB. */
export const expectWithinContainer = async (run: FullStore): Promise<object> => {
  const { cluster, count } = await stoppedAndFull(run);
  const running = await Promise.all(['r1', 'r2'].map((id) => cluster.restart(cluster.node(id))));
  const writers = Array.from({ length: 8 }, () => stores[run.application].writer(running[0]));
  const report: Record<string, unknown> = { ...run, count };
  let next = 0;
  const overwriteDuring = async (phase: string, work: Promise<unknown>): Promise<void> => {
    let overwrites = 0;
    let isDone = false;
    // Writes that outrun a transfer would repeat it without end, so each phase overwrites the store at most once.
    const overwrite = async (write: Write): Promise<void> => {
      while ((!isDone || overwrites === 0) && overwrites < count && running.every(({ exit }) => exit === undefined))
        if (
          await write(
            Array.from({ length: 128 }, () => keyOf((7919 * next++) % count)),
            valueFor(run, 119),
          )
        )
          overwrites += 128;
      expectHealthy(running);
    };
    await Promise.all([
      work.finally(() => {
        isDone = true;
      }),
      ...writers.map(overwrite),
    ]);
    const peaks = running.map(peakMebibytes);
    report[phase] = { overwrites, peaks };
    expect(Math.max(...peaks), JSON.stringify(report)).toBeLessThan(run.mebibytes);
  };
  const slowly = { timeout: 600_000, interval: 250 };

  const [first] = checkpointsOf(cluster, 'r1');
  const growWal = async (write: Write): Promise<void> => {
    while (checkpointsOf(cluster, 'r1').join() === first && running.every(({ exit }) => exit === undefined))
      await write(['long'], long);
  };
  await Promise.all(writers.slice(0, 4).map(growWal));
  await overwriteDuring('checkpoint', expect.poll(() => checkpointsOf(cluster, 'r1'), slowly).not.toContain(first));

  const goal = await metricOf(running[0], 'batches_executed_total');
  const receiver = await cluster.restart(cluster.node('r3'));
  running.push(receiver);
  const flags = ['--config', cluster.configFile, '--timeout', String(slowly.timeout)];
  await overwriteDuring(
    'transfer and backup',
    Promise.all([
      expect.poll(() => metricOf(receiver, 'batches_executed_total'), slowly).toBeGreaterThanOrEqual(goal),
      ironkeel('snapshot', 'save', ...flags, join(scratch(), 'backup')),
    ]),
  );
  // A short transfer may end before a node reports it.
  if (run.memoryBytesMax === undefined) expect(running.some((node) => eventOf(node, 'transfer'))).toBe(true);
  await Promise.all(running.map((node) => node.end('SIGKILL')));
  return report;
};
