/** Nodes that this process runs, with the buttons of their dashboard. `ironkeel dev` and the demo share it. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeProcess } from '../../tools/processes/node-process.js';
import type { ClusterView } from '../../tools/status/cluster-view.js';
import type { Feed } from '../dashboard/feed.js';
import type { ActionResult, ClusterPanel, Control } from '../dashboard/model.js';
import type { Partitions } from './partitions.js';

/** A button and its handler. */
export interface Action extends Control {
  run(): Promise<ActionResult>;
}

/** The latest process of each node. */
export interface NodeSet {
  readonly nodes: readonly NodeProcess[];
  /** Starts an exited node again, and resolves when it is ready. */
  restart(node: NodeProcess): Promise<unknown>;
}

export interface LiveParts {
  readonly processes: NodeSet;
  readonly partitions: Partitions;
  readonly feed: Feed;
  /** The buttons besides those that every node has. */
  readonly actions: (view: ClusterView) => readonly Action[];
  /** Whether the owner is replacing or stopping the processes. A button would then start one that nobody stops. */
  readonly isBusy: () => boolean;
}

/** A restarted node may wait for the others, so its button does not wait longer than this. */
const restartWaitMs = 5_000;

const done = (text: string): ActionResult => ({ ok: true, text });

/** Actions with the same subject exclude each other. A move that waits for a partition must not block Reconnect. */
const subjectOf = ({ action, node = '' }: Control): string => `${node} ${action === 'kill' ? 'restart' : action}`;

export class LiveCluster {
  readonly #parts: LiveParts;
  /** The subjects of the actions in progress. */
  readonly #busy = new Set<string>();

  constructor(parts: LiveParts) {
    this.#parts = parts;
  }

  get panel(): ClusterPanel {
    return { ...this.#parts.feed.panel, controls: this.#actions().map(({ run: _, ...control }) => control) };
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

  #actions(): readonly Action[] {
    const { processes, actions, feed, isBusy } = this.#parts;
    const all = [...processes.nodes.flatMap((node) => this.#actionsOn(node)), ...actions(feed.panel.view)];
    return all.map((action) => ({
      ...action,
      isEnabled: action.isEnabled && !isBusy() && !this.#busy.has(subjectOf(action)),
    }));
  }

  #actionsOn(node: NodeProcess): readonly Action[] {
    const { id } = node;
    const isIsolated = this.#parts.partitions.isolated.has(id);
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
    if (this.#parts.isBusy()) return { ok: false, text: 'The cluster is stopping.' };
    return Promise.race([
      this.#parts.processes.restart(node).then(() => done(`Restarted ${node.id}.`)),
      sleep(restartWaitMs, done(`${node.id} is starting.`), { ref: false }),
    ]);
  }

  #isolate(id: string, isIsolated: boolean): ActionResult {
    this.#parts.partitions.set(this.#parts.processes.nodes, id, isIsolated);
    return done(isIsolated ? `${id} is cut off from the other nodes.` : `${id} is connected again.`);
  }
}
