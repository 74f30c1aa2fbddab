/** One of the dashboard demo's clusters: its processes, its load, and the faults that its buttons inject. */
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeProcess } from '../../harness/processes/node-process.js';
import { ProcessCluster, type ProcessClusterOptions } from '../../harness/processes/process-cluster.js';
import { openMonitor } from '../../registry/tool-context.js';
import { portOf } from '../../spec/endpoint.js';
import type { ClusterView } from '../../system/monitoring/cluster-view.js';
import { loadAsClient } from '../client-flags.js';
import { Feed } from '../dashboard/feed.js';
import type { ActionResult, ClusterPanel, Control } from '../dashboard/model.js';
import type { Partition } from './partition-hook.js';
import { type LoadClient, SteadyLoad } from './steady-load.js';

/** A button and its handler. */
export interface Action extends Control {
  run(): Promise<ActionResult>;
}

/** What differs between the demo's systems. */
export interface Exhibit {
  readonly options: Omit<ProcessClusterOptions, 'check' | 'nodes'>;
  openClient(cluster: ProcessCluster): Promise<LoadClient>;
  actions(cluster: ProcessCluster, view: ClusterView): readonly Action[];
}

/** A restarted node may wait for the others, so its button does not wait longer than this. */
const restartWaitMs = 5_000;

const done = (text: string): ActionResult => ({ ok: true, text });

/** Actions with the same subject exclude each other. A move that waits for a partition must not block Reconnect. */
const subjectOf = ({ action, node = '' }: Control): string => `${node} ${action === 'kill' ? 'restart' : action}`;

export class LiveCluster {
  readonly processes: ProcessCluster;
  readonly #exhibit: Exhibit;
  readonly #partitionFile: string;
  readonly #load: SteadyLoad;
  readonly #feed: Feed;
  readonly #isolated = new Set<string>();
  /** The subjects of the actions in progress. */
  readonly #busy = new Set<string>();
  #isStopping = false;

  private constructor(exhibit: Exhibit, processes: ProcessCluster, file: string, load: SteadyLoad, feed: Feed) {
    this.#exhibit = exhibit;
    this.processes = processes;
    this.#partitionFile = file;
    this.#load = load;
    this.#feed = feed;
  }

  /** Starts three durable nodes. */
  static async start(exhibit: Exhibit): Promise<LiveCluster> {
    const directory = mkdtempSync(join(tmpdir(), 'ironkeel-demo-'));
    process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
    const file = join(directory, 'partition.json');
    const hook = new URL(`./partition-hook.js?${new URLSearchParams({ file })}`, import.meta.url);
    const processes = await ProcessCluster.start({
      ...exhibit.options,
      nodes: 3,
      check: 'inline',
      durable: true,
      traceDir: directory,
      execArgv: ['--import', hook.href],
    });
    const load = new SteadyLoad(() => exhibit.openClient(processes));
    const monitor = await openMonitor(await loadAsClient({ config: processes.configFile }), { userData: true });
    return new LiveCluster(exhibit, processes, file, load, await Feed.start(monitor, () => load.takeLatency()));
  }

  startLoad(): void {
    this.#load.start();
  }

  get panel(): ClusterPanel {
    return { ...this.#feed.panel, controls: this.#actions().map(({ run: _, ...control }) => control) };
  }

  /** Runs an action, if its button exists and is enabled. */
  async act(name: string | null, node: string | undefined): Promise<ActionResult> {
    const action = this.#actions().find((each) => each.action === name && each.node === node);
    if (action?.isEnabled !== true) return { ok: false, text: 'That action is not available now.' };
    this.#busy.add(subjectOf(action));
    try {
      return await action.run();
    } catch (error) {
      return { ok: false, text: error instanceof Error ? error.message : String(error) };
    } finally {
      this.#busy.delete(subjectOf(action));
    }
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await Promise.all([this.#load.stop(), this.#feed.close()]);
    await this.processes.stop();
  }

  #actions(): readonly Action[] {
    const all = [
      ...this.processes.nodes.flatMap((node) => this.#actionsOn(node)),
      ...this.#exhibit.actions(this.processes, this.#feed.panel.view),
    ];
    return all.map((action) => ({ ...action, isEnabled: action.isEnabled && !this.#busy.has(subjectOf(action)) }));
  }

  #actionsOn(node: NodeProcess): readonly Action[] {
    const { id } = node;
    const isIsolated = this.#isolated.has(id);
    const kill = async (): Promise<ActionResult> => {
      await node.end('SIGKILL');
      return done(`Killed ${id}.`);
    };
    return [
      {
        action: 'kill',
        label: 'Kill',
        node: id,
        isEnabled: !node.gone,
        hint: 'Send SIGKILL to the process',
        run: kill,
      },
      {
        action: 'restart',
        label: 'Restart',
        node: id,
        isEnabled: true,
        hint: 'Start a new process on the same data directory',
        run: () => this.#restart(node),
      },
      {
        action: 'partition',
        label: isIsolated ? 'Reconnect' : 'Partition',
        node: id,
        isEnabled: true,
        hint: `${isIsolated ? 'Stop dropping' : 'Drop'} all packets between this node and the others`,
        run: async () => this.#isolate(id, !isIsolated),
      },
    ];
  }

  async #restart(node: NodeProcess): Promise<ActionResult> {
    if (!node.gone) await node.end('SIGTERM');
    // A process that started after `stop` would not be stopped, and would lose its directory.
    if (this.#isStopping) return { ok: false, text: 'The demo is stopping.' };
    return Promise.race([
      this.processes.restart(node).then(() => done(`Restarted ${node.id}.`)),
      sleep(restartWaitMs, done(`${node.id} is starting.`), { ref: false }),
    ]);
  }

  #isolate(id: string, isIsolated: boolean): ActionResult {
    if (isIsolated) this.#isolated.add(id);
    else this.#isolated.delete(id);
    const { nodes } = this.processes;
    const portsOf = (some: readonly NodeProcess[]): readonly number[] => some.map(({ address }) => portOf(address));
    const partition: Partition = {
      members: portsOf(nodes),
      isolated: portsOf(nodes.filter((node) => this.#isolated.has(node.id))),
    };
    // The rename keeps a node from reading half of the file.
    writeFileSync(`${this.#partitionFile}.new`, JSON.stringify(partition));
    renameSync(`${this.#partitionFile}.new`, this.#partitionFile);
    return done(isIsolated ? `${id} is cut off from the other nodes.` : `${id} is connected again.`);
  }
}
