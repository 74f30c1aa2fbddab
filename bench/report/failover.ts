/** The time from SIGKILL of the leader until a write through a follower succeeds. The old leader is then restarted. */

import { findLeader } from '../../src/replication/tools/leader.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import type { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import type { EtcdCluster } from '../peers/etcd.js';
import { awaitReply } from './resp-servers.js';
import type { Figure } from './table.js';

const timed = async (kill: () => Promise<unknown>, write: () => Promise<unknown>): Promise<Figure> => {
  await write();
  const startMs = performance.now();
  await kill();
  await write();
  return { value: performance.now() - startMs };
};

/** The nodes need Redis gateways. */
export const ironkeelFailover = async (cluster: ProcessCluster): Promise<Figure> => {
  const write = (node?: NodeProcess) => awaitReply({ port: () => node?.respPort ?? 0 }, ['set', 'key', 'value'], 'OK');
  const leader = await findLeader(cluster);
  // The kill would discard the leader's counters.
  if ((await cluster.totals()).violations > 0) throw new Error('a node reported a violation');
  const figure = await timed(
    () => leader.end('SIGKILL'),
    () => write(cluster.nodes.find((node) => node !== leader)),
  );
  await write(await cluster.restart(leader));
  return figure;
};

/** Both clusters have their default election timeouts. */
export const etcdFailover = async (etcd: EtcdCluster): Promise<Figure> => {
  const leader = await etcd.findLeader();
  const figure = await timed(
    () => etcd.kill(leader),
    () => etcd.write((leader + 1) % 3),
  );
  etcd.start(leader);
  await etcd.write(leader);
  return figure;
};
