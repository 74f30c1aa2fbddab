/** The systems whose clusters run with a bug in every node: how their clusters look, and what their clients do. */

import * as kv from '../../../../systems/ironkv/index.js';
import { bytesOf, KvLoad, keyOf, keysCount, readBackKv } from '../../../../systems/ironkv/tools/mixed-load.js';
import { readBack } from '../../../../systems/ironrsm/tools/demo-load.js';
import { RsmLoad } from '../../../../systems/ironrsm/tools/mixed-load.js';
import { type HistoryVerdict, judgeRecorded, type ModelName } from '../../../checks/linearizability/index.js';
import { type History, newHistory } from '../../../harness/history.js';
import { Ledger } from '../../../harness/ledger.js';
import { freePorts, releasePorts } from '../../../harness/processes/free-ports.js';
import type { ProcessCluster, ProcessClusterOptions } from '../../../harness/processes/process-cluster.js';
import { monotonicNowMs } from '../../../host/real-time.js';
import { type EndPoint, endPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { loadCluster } from '../../cluster-config.js';

/** A cluster's clients under way, and what they were told. */
export interface Service {
  readonly history: History;
  /** What bugs of this system need besides a bad network and nodes that pause, once. */
  readonly disturb?: () => Promise<void>;
  /** Lets each client finish its request. */
  stop(): Promise<void>;
  /** Acknowledged requests that are not found again. Throws where the cluster does not answer. */
  lost(): Promise<number>;
  /** Whether all that clients were told fits one order of their requests. */
  judge(): HistoryVerdict['answer'];
}

/** Whoever waits for `work` hears of its failure; nobody else has to. */
const heardLater = <A>(work: Promise<A>): Promise<A> => {
  work.catch(() => undefined);
  return work;
};

/** A system's cluster, and how its clients start. */
export interface ServedSystem
  extends Pick<ProcessClusterOptions, 'nodes' | 'application' | 'administrators' | 'parameters'> {
  readonly start: (cluster: ProcessCluster) => Promise<Service>;
}

/** The search for an order of all requests may take so long. */
const historyLimitMs = 20_000;
const timeoutMs = 5000;
/** On a machine that is busy with something else a service needs time to come to rest. */
const readTimeoutMs = 30_000;
/** Somebody without the right asks for so long. */
const strangerMs = 200;

const judgedBy = (model: ModelName, history: History) => (): HistoryVerdict['answer'] =>
  judgeRecorded(model, history, { limits: { time: { limitMs: historyLimitMs, nowMs: monotonicNowMs } } }).answer;

const lostIn = (ledger: Ledger, found: ReadonlyMap<string, number>): number =>
  [...found].reduce((sum, [key, value]) => {
    const contradiction = ledger.contradiction(key, value);
    return sum + (contradiction === undefined ? 0 : ledger.lost(contradiction));
  }, 0);

const ironrsm: ServedSystem = {
  ...{ nodes: 3, application: 'kv' },
  // Views end soon, and who lags gets a state in pieces.
  parameters: {
    ...{ viewTimeoutMs: 60, viewTimeoutMsMax: 200, heartbeatPeriodMs: 10 },
    ...{ logLengthMax: 64, catchUpOpsMax: 64, retainOpsMax: 1, pieceBytesMax: 1024 },
  },
  start: async (cluster) => {
    const load = new RsmLoad(cluster);
    const { history, ledger } = load;
    load.start();
    return {
      history,
      stop: () => load.stop(),
      lost: async () => lostIn(ledger, await readBack(cluster, ledger.keys(), history, readTimeoutMs)),
      judge: judgedBy('table', history),
    };
  },
};

/** Somebody who is no administrator orders the move. */
const orderWithoutRight = async (
  options: kv.ClientOptions,
  order: Parameters<kv.Administrator['shard']>[0],
): Promise<void> => {
  const ports = await freePorts(1);
  const administrators = ports.map((port) => endPoint(`127.0.0.1:${port}`));
  const stranger = await kv.Administrator.open({ ...options, administrators });
  if (E.isLeft(stranger)) throw new Error(stranger.left);
  await stranger.right.shard(order, strangerMs);
  await stranger.right.close();
  releasePorts(ports);
};

const ironkv: ServedSystem = {
  ...{ nodes: 3, administrators: 1 },
  // A move is many messages, several of them under way.
  parameters: { delegateKeysMax: 8, delegateRestMs: 0 },
  start: async ({ name, replicas, administrators }) => {
    const options = { cluster: name, hosts: replicas, datagramBytesMax: 8192 };
    const load = new KvLoad();
    const { history, ledger } = load;
    load.start(options);
    const administrator = await kv.Administrator.open({ ...options, administrators });
    if (E.isLeft(administrator)) throw new Error(administrator.left);
    let moves = 0;
    return {
      history,
      disturb: async () => {
        const recipient = replicas[++moves % replicas.length] as EndPoint;
        const order = { lo: bytesOf(keyOf(keysCount / 2)), hi: null, recipient };
        await orderWithoutRight(options, order);
        // A move that is not done in time goes on.
        await administrator.right.shard(order, timeoutMs);
      },
      stop: async () => {
        await load.stop();
        await administrator.right.close();
      },
      lost: async () => lostIn(ledger, await readBackKv(options, ledger.keys(), history)),
      judge: judgedBy('table', history),
    };
  },
};

const counterClients = 4;

const primaryBackup: ServedSystem = {
  nodes: 2,
  parameters: { resendMs: 10 },
  start: async ({ configFile }) => {
    const { config, system } = await loadCluster(configFile);
    const history = newHistory();
    const ledger = new Ledger();
    let running = true;
    const ask = async (client: string, op: string): Promise<number | undefined> => {
      const id = history.call(client, { op, args: [] });
      const told = await system.ask?.(config, op, timeoutMs);
      if (told === undefined || E.isLeft(told)) throw new Error(told?.left ?? `${system.name} takes no clients`);
      if (E.isLeft(told.right)) history.gaveUp(id);
      else history.returned(id, told.right.right);
      return E.isLeft(told.right) ? undefined : Number(told.right.right);
    };
    const client = async (_: unknown, i: number): Promise<void> => {
      while (running) ledger.incremented('', (await ask(`client ${i}`, 'increment')) !== undefined);
    };
    const clients = heardLater(Promise.all(Array.from({ length: counterClients }, client)));
    return {
      history,
      stop: async () => {
        running = false;
        await clients;
      },
      lost: async () => {
        const found = await ask('reader', 'read');
        if (found === undefined) throw new Error('the count could not be read back');
        return lostIn(ledger, new Map([['', found]]));
      },
      judge: judgedBy('counter', history),
    };
  },
};

/** The lock has no clients: what its nodes say is looked at, each new epoch counting as an answer. */
const lock: ServedSystem = {
  nodes: 3,
  parameters: { holdMs: 5, resendMs: 10 },
  start: async ({ configFile }) => {
    const { config, system } = await loadCluster(configFile);
    const history = newHistory();
    const holders = new Map<number, number>();
    let [running, twice] = [true, false];
    const look = async (): Promise<void> => {
      const id = history.call('watcher', { op: 'status', args: [] });
      const before = holders.size;
      const told = await system.status?.(config, 100);
      if (told === undefined || E.isLeft(told)) throw new Error(told?.left ?? `${system.name} has no status`);
      for (const [i, fields] of told.right.entries()) {
        if (fields?.holds !== true) continue;
        const epoch = Number(fields.epoch);
        twice ||= (holders.get(epoch) ?? i) !== i;
        holders.set(epoch, i);
      }
      if (holders.size > before) history.returned(id, null);
      else history.failed(id);
    };
    const watch = async (): Promise<void> => {
      while (running) await look();
    };
    const watching = heardLater(watch());
    return {
      history,
      stop: async () => {
        running = false;
        await watching;
      },
      lost: async () => {
        const before = holders.size;
        for (const endMs = monotonicNowMs() + timeoutMs; holders.size === before; await look()) {
          if (monotonicNowMs() > endMs) throw new Error('the lock stands still');
        }
        return 0;
      },
      judge: () => (twice ? 'not' : 'linearizable'),
    };
  },
};

/** By name. */
export const servedSystems: Readonly<Record<string, ServedSystem>> = {
  ironrsm,
  ironkv,
  lock,
  'primary-backup': primaryBackup,
};
