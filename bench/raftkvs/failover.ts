/** YCSB A on three durable raftkvs nodes, while a follower and then the leader is killed and restarted. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { HistoryVerdict } from '../../src/checks/linearizability/index.js';
import { loadCluster } from '../../src/cluster/registry/cluster-config.js';
import { contextOf, toolsOf } from '../../src/cluster/registry/tool-context.js';
import { withClient } from '../../src/define/tools/answer.js';
import type { ToolContext } from '../../src/define/tools/context.js';
import type { StoreClient, StoreTool } from '../../src/define/tools/store.js';
import { E } from '../../src/spec/prelude.js';
import { diskOf } from '../../src/tools/bench/disk.js';
import { scrambledZipfian } from '../../src/tools/bench/zipfian.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import { ProcessCluster, totalsOf } from '../../src/tools/processes/process-cluster.js';
import { RecordedLoad } from '../../src/tools/recorded-load.js';
import { judgeHistory } from '../../src/tools/service.js';
import { type Run, withDeployment } from './measure.js';

export interface FailoverRun extends Omit<Run, 'workload' | 'nodes' | 'seconds'> {
  /** Each of the five phases lasts at least this long, and until `phaseRequests` requests are answered. */
  readonly phaseSeconds: number;
  readonly phaseRequests: number;
}

/** Times are in seconds since the end of the warm-up. */
export interface FailoverResult {
  readonly replyTimes: readonly number[];
  readonly events: readonly { readonly name: string; readonly time: number }[];
  readonly operations: number;
  /** Requests that timed out. */
  readonly unknown: number;
  readonly history: HistoryVerdict['answer'];
  readonly violations: number;
}

const timeoutMs = 30_000;
const stalledMs = 120_000;

/** Closed-loop clients. Every write has a value of its own, so that the history shows which write a read saw. */
class YcsbLoad extends RecordedLoad {
  readonly replyTimesMs: number[] = [];
  operations = 0;
  unknown = 0;

  constructor(stores: readonly StoreClient[], { clients, records, valueBytes }: FailoverRun) {
    super();
    const nextRecord = scrambledZipfian(records, Math.random);
    this.run(clients, async (i) => {
      const store = stores[i % stores.length] as StoreClient;
      while (this.isRunning) await this.#request(`client ${i}`, store, `key-${nextRecord()}`, valueBytes);
    });
  }

  async #request(client: string, store: StoreClient, key: string, valueBytes: number): Promise<void> {
    const value = String(this.operations++);
    const isWrite = Math.random() < 0.5;
    const call = isWrite ? { op: 'put', key, args: [value] } : { op: 'get', key, args: [] };
    const send = (): ReturnType<StoreClient['set']> =>
      isWrite ? store.set(Buffer.from(key), Buffer.from(value.padEnd(valueBytes))) : store.get(Buffer.from(key));
    const reply = await this.record(client, call, send, (read) =>
      read instanceof Uint8Array ? Buffer.from(read).toString().trimEnd() : null,
    );
    if (E.isLeft(reply)) this.unknown++;
    else this.replyTimesMs.push(performance.now());
  }
}

/** Only the leader answers a read, so a client that knows a single node finds out whether that node leads. */
const findLeader = async (cluster: ProcessCluster, tool: StoreTool, context: ToolContext): Promise<NodeProcess> => {
  for (const deadlineMs = performance.now() + stalledMs; performance.now() < deadlineMs;) {
    const answered = await Promise.all(
      context.config.nodes.map((node) =>
        withClient(tool.open({ ...context, config: { ...context.config, nodes: [node] } }, 500), async (store) =>
          E.isRight(await store.get(Buffer.from('leader'))),
        ),
      ),
    );
    const leader = cluster.nodes[answered.indexOf(true)];
    if (leader !== undefined) return leader;
  }
  throw new Error(`the cluster had no leader for ${stalledMs} ms`);
};

const runPhases = async (cluster: ProcessCluster, run: FailoverRun): Promise<Omit<FailoverResult, 'violations'>> => {
  const loaded = await loadCluster(cluster.configFile);
  const context = contextOf(loaded);
  const tool = (await toolsOf(loaded.system)).store as StoreTool;
  const stores: StoreClient[] = [];
  while (stores.length < Math.min(run.clients, run.connections)) {
    const opened = await tool.open(context, timeoutMs);
    if (E.isLeft(opened)) throw new Error(opened.left);
    stores.push(opened.right);
  }
  const load = new YcsbLoad(stores, run);
  const phase = async (seconds: number): Promise<void> => {
    const goal = load.replyTimesMs.length + run.phaseRequests;
    await sleep(seconds * 1000);
    for (const deadlineMs = performance.now() + stalledMs; load.replyTimesMs.length < goal; await sleep(20))
      if (performance.now() > deadlineMs) throw new Error(`the cluster made no progress for ${stalledMs} ms`);
  };
  const events: { name: string; time: number }[] = [];
  let startMs = 0;
  const secondsAt = (ms: number): number => (ms - startMs) / 1000;
  try {
    await phase(run.warmUpSeconds);
    startMs = performance.now();
    await phase(run.phaseSeconds);
    for (const role of ['follower', 'leader']) {
      const leader = await findLeader(cluster, tool, context);
      const node = role === 'leader' ? leader : (cluster.nodes.find((other) => other !== leader) as NodeProcess);
      events.push({ name: `${role} killed`, time: secondsAt(performance.now()) });
      await node.end('SIGKILL');
      await phase(run.phaseSeconds);
      events.push({ name: `${role} started`, time: secondsAt(performance.now()) });
      await cluster.restart(node);
      await phase(run.phaseSeconds);
    }
  } finally {
    await load.stop();
    await Promise.all(stores.map((store) => store.close()));
  }
  return {
    replyTimes: load.replyTimesMs.map(secondsAt).filter((time) => time >= 0),
    events,
    operations: load.operations,
    unknown: load.unknown,
    history: judgeHistory('kv', load.history),
  };
};

/** `durable` puts the data directories into the working directory. Without it, they are among the temporary files. */
export const measureFailover = (run: FailoverRun): Promise<FailoverResult> =>
  withDeployment(run.logMax, async (system) => {
    const cluster = await ProcessCluster.start({
      name: 'failover',
      system,
      nodes: 3,
      check: 'inline',
      ...diskOf(run.durable).cluster,
      durable: true,
    });
    const result = await runPhases(cluster, run).catch(async (error: unknown) => {
      await cluster.stop();
      throw error;
    });
    const reports = await cluster.stop();
    const failed = reports.find(({ exit }) => exit.code !== null && exit.code !== 0);
    if (failed !== undefined)
      throw new Error(`node ${failed.id} exited with code ${failed.exit.code}:\n${failed.lastWords}`);
    return { ...result, violations: totalsOf(reports.map(({ stats }) => stats)).violations };
  });
