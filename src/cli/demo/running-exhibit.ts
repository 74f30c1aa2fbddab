/** One of the dashboard demo's clusters: a live cluster in a temporary directory, with its own load and buttons. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openMonitor } from '../../cluster/registry/tool-context.js';
import { ProcessCluster, type ProcessClusterOptions } from '../../tools/processes/process-cluster.js';
import type { ClusterView } from '../../tools/status/cluster-view.js';
import { loadAsClient } from '../client-flags.js';
import { Feed } from '../dashboard/feed.js';
import { type Action, LiveCluster } from '../dev/live-cluster.js';
import { Partitions } from '../dev/partitions.js';
import { type LoadClient, SteadyLoad } from './steady-load.js';

/** What differs between the demo's systems. */
export interface Exhibit {
  readonly options: Omit<ProcessClusterOptions, 'check' | 'nodes'>;
  openClient(cluster: ProcessCluster): Promise<LoadClient>;
  actions(cluster: ProcessCluster, view: ClusterView): readonly Action[];
}

export interface RunningExhibit {
  readonly live: LiveCluster;
  readonly configFile: string;
  startLoad(): void;
  stop(): Promise<void>;
}

/** Starts three durable nodes. */
export const startExhibit = async (exhibit: Exhibit): Promise<RunningExhibit> => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-demo-'));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  const partitions = new Partitions(directory);
  const processes = await ProcessCluster.start({
    ...exhibit.options,
    nodes: 3,
    check: 'inline',
    durable: true,
    traceDir: directory,
    execArgv: partitions.execArgv,
  });
  const { configFile } = processes;
  const load = new SteadyLoad(() => exhibit.openClient(processes));
  const monitor = await openMonitor(await loadAsClient({ config: configFile }), { userData: true });
  const feed = await Feed.start(monitor, () => load.takeLatency());
  const actions = (view: ClusterView): readonly Action[] => exhibit.actions(processes, view);
  let isStopping = false;
  return {
    live: new LiveCluster({ processes, partitions, feed, actions, isBusy: () => isStopping }),
    configFile,
    startLoad: () => load.start(),
    stop: async () => {
      isStopping = true;
      await Promise.all([load.stop(), feed.close()]);
      await processes.stop();
    },
  };
};
