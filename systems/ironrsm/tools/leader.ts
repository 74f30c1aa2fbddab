/** Finds the leader of a cluster in processes. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeProcess } from '../../../src/harness/processes/node-process.js';
import type { ProcessCluster } from '../../../src/harness/processes/process-cluster.js';
import { E } from '../../../src/spec/prelude.js';
import * as rsm from '../index.js';

const askForMs = 500;
const tries = 20;

/** The node that leads in the highest view. Throws where none does for some seconds. */
export const findLeader = async (cluster: ProcessCluster): Promise<NodeProcess> => {
  for (let i = 0; i < tries; i++) {
    const options = { cluster: cluster.name, replicas: cluster.nodes.filter((n) => !n.gone).map((n) => n.address) };
    const answers = await rsm.askStatus(options, askForMs);
    if (E.isLeft(answers)) throw new Error(answers.left);
    const leaders = answers.right.flatMap(({ address, status }) =>
      status?.leading === true ? [{ address, status }] : [],
    );
    leaders.sort((a, b) => rsm.ballotOrd.compare(b.status.view, a.status.view));
    const leader = cluster.nodes.find((n) => n.address === leaders[0]?.address);
    if (leader !== undefined) return leader;
    await sleep(100);
  }
  throw new Error('no node of the cluster leads');
};
