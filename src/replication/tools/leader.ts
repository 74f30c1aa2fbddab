/** Finds the leader of a cluster of real processes. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { NodeProcess } from '../../tools/processes/node-process.js';
import type { ProcessCluster } from '../../tools/processes/process-cluster.js';
import * as rsm from '../client/client.js';
import { ballotOrd } from '../shared/messages.js';

const askForMs = 500;
const triesDefault = 20;

/** The address of the replica that leads in the highest view. Throws if none leads in `tries` polls. */
export const findLeaderAmong = async (
  cluster: string,
  replicas: () => readonly EndPoint[],
  tries = triesDefault,
): Promise<EndPoint> => {
  for (let i = 0; i < tries; i++) {
    // A caller that keeps trying also gives slow replicas more time to answer.
    const answers = await rsm.askStatus(
      { cluster, replicas: replicas() },
      askForMs * Math.ceil((i + 1) / triesDefault),
    );
    if (E.isLeft(answers)) throw new Error(answers.left);
    const leaders = answers.right.flatMap(({ address, status }) =>
      status?.leading === true ? [{ address, status }] : [],
    );
    const [leader] = leaders.sort((a, b) => ballotOrd.compare(b.status.view, a.status.view));
    if (leader !== undefined) return leader.address;
    await sleep(100);
  }
  throw new Error('the cluster has no leader');
};

/** The process of the leader, among those that are running. */
export const findLeader = async (cluster: ProcessCluster, tries?: number): Promise<NodeProcess> => {
  const running = (): readonly EndPoint[] => cluster.nodes.filter(({ gone }) => !gone).map(({ address }) => address);
  const leader = await findLeaderAmong(cluster.name, running, tries);
  return cluster.nodes.find(({ address }) => address === leader) as NodeProcess;
};
