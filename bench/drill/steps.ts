/** What an operator does in the drill, with the documented commands. Failures hit the first three nodes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { binFile } from '../../src/platform/package-root.js';
import type { LinkedCluster } from '../links/cluster.js';
import { type LinkedNode, until } from '../links/node.js';

export const timeoutMs = 1_800_000;

const replicasOf = ({ nodes }: LinkedCluster): readonly LinkedNode[] => nodes.slice(0, 3);

export const allReady = async ({ nodes }: LinkedCluster): Promise<void> => {
  for (const node of nodes) await node.ready(timeoutMs);
};

const crash = async (node: LinkedNode): Promise<void> => {
  await node.stop('SIGKILL');
  node.start();
};

const rejoin = async (node: LinkedNode): Promise<void> => {
  await node.stop('SIGKILL');
  node.wipe();
  node.start('--join');
};

/** With `replacesHalfway`, a new node copies the state from old ones, and later an old node from new ones. */
export const upgrade = async (cluster: LinkedCluster, replacesHalfway: boolean): Promise<void> => {
  const [first, , last] = cluster.nodes;
  for (const [i, node] of cluster.nodes.entries()) {
    await node.stop('SIGTERM');
    node.bin = binFile;
    node.start();
    await allReady(cluster);
    const replaced = replacesHalfway ? [first, last][i] : undefined;
    if (replaced === undefined) continue;
    await rejoin(replaced);
    await allReady(cluster);
  }
};

/** Stops all nodes cleanly, and starts them on an earlier build. */
export const rollBack = async (cluster: LinkedCluster, bin: string): Promise<void> => {
  await Promise.all(cluster.nodes.map((node) => node.stop('SIGTERM')));
  for (const node of cluster.nodes) {
    node.bin = bin;
    node.start();
  }
  await allReady(cluster);
};

export const killLeader = async (cluster: LinkedCluster): Promise<void> => {
  await crash(await cluster.leader(replicasOf(cluster)));
  await allReady(cluster);
};

/** Three rounds of unanswered ARP requests. */
const unpluggedMs = 9000;

/** Takes the power from a node's machine, and calls `write` ten times a second until the machine returns. */
export const unplug = async (
  cluster: LinkedCluster,
  role: 'leader' | 'follower',
  write: () => Promise<void>,
): Promise<void> => {
  const replicas = replicasOf(cluster);
  const leader = await cluster.leader(replicas);
  const victim = role === 'leader' ? leader : (replicas.findLast((node) => node !== leader) as LinkedNode);
  const others = cluster.nodes.filter((node) => node !== victim).map(({ host }) => host);
  await victim.stop('SIGKILL');
  const plugIn = await cluster.network.unplug(victim.host, others);
  for (const untilMs = performance.now() + unpluggedMs; performance.now() < untilMs;)
    await Promise.all([write(), sleep(100)]);
  await plugIn();
  victim.start();
  await allReady(cluster);
};

/** A side of a transfer to kill, once the receiver has this much. */
export interface Interruption {
  readonly side: 'sender' | 'receiver';
  readonly afterBytes: number;
}

/** Replaces a follower's disk. Resolves to a remark if the transfer ended before its interruption. */
export const replace = async (cluster: LinkedCluster, kill?: Interruption): Promise<string | undefined> => {
  const replicas = replicasOf(cluster);
  const leader = await cluster.leader(replicas);
  const receiver = replicas.findLast((node) => node !== leader) as LinkedNode;
  await rejoin(receiver);
  let sender: LinkedNode | undefined;
  if (kill !== undefined) {
    const isDue = async (): Promise<boolean> => {
      const done = await Promise.all(replicas.map((node) => node.metric('ironkeel_transfer_done_bytes')));
      const log = receiver.programs.at(-1)?.stderr ?? '';
      if (log.includes('"event":"ready"') || !receiver.isRunning) return true;
      // Before that, the figure belongs to an earlier transfer.
      if (log.includes('"event":"returning"')) sender = replicas[done.findIndex((bytes) => bytes >= kill.afterBytes)];
      return sender !== undefined;
    };
    await until('the transfer is halfway', isDue, timeoutMs);
    if (sender !== undefined) await crash(kill.side === 'sender' ? sender : receiver);
  }
  await allReady(cluster);
  return kill !== undefined && sender === undefined ? 'not interrupted: raise --values or lower --mbit' : undefined;
};

export const backUp = async (cluster: LinkedCluster): Promise<void> => {
  await cluster.ironkeel(['snapshot', 'save', 'backup']).succeeded();
};

export const restore = async (cluster: LinkedCluster): Promise<void> => {
  for (const node of cluster.nodes) await node.stop('SIGKILL');
  cluster.configure('restored');
  for (const node of cluster.nodes) node.wipe();
  const commands = cluster.nodes.map(({ id, dataDir }) => ['snapshot', 'restore', '--node', id, '--data-dir', dataDir]);
  await Promise.all(commands.map((words) => cluster.ironkeel([...words, 'backup']).succeeded()));
  for (const node of cluster.nodes) node.start();
  await allReady(cluster);
};
