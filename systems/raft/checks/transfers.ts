/**
 * An administrator that moves the leadership, as `ironkeel transfer-leadership` does. A stopping leader chooses its
 * best follower, but an administrator may name one that is behind, cut off or down.
 */
import type { ClientIo, ClientProgram, SimulatedCluster } from '../../../src/checks/index.js';
import { endPoint } from '../../../src/index.js';
import { viewOf } from '../../../src/replication/shared/index.js';
import type { ReplicaTypes } from '../refinement/replica-types.js';
import type { RaftMessage } from '../shared/replica.js';

type Cluster = SimulatedCluster<ReplicaTypes>;

const administrator = endPoint('10.0.2.2:7000');

/** A view's seqno is its term, plus this much for each configuration after the first. */
const termSpan = viewOf(2, 0, 0).seqno;

/** `cluster` with such an administrator, which pauses for up to `pauseMsMax` and stops when the faults heal. */
export const withTransfers = (cluster: Cluster, pauseMsMax: number): Cluster => {
  const { constants, hosts, clients, progress } = cluster;
  let active: ClientIo<RaftMessage> | undefined;
  const poll = (): void => {
    for (const host of hosts) active?.send(host, { tag: 'statusRequest', nonce: 0 });
    active?.after(active.random.int(5, pauseMsMax), poll);
  };
  const client: ClientProgram<RaftMessage> = {
    bind: administrator,
    start: (io) => {
      active = io;
      io.after(io.random.int(5, pauseMsMax), poll);
    },
    receive: ({ source, message }) => {
      if (active === undefined || message.tag !== 'status' || !message.leading) return;
      const to = active.random.pick([null, ...hosts]);
      active.send(source, { tag: 'transferLeadership', term: message.view.seqno % termSpan, to });
    },
  };
  return {
    ...cluster,
    constants: { ...constants, administrators: [...(constants.administrators ?? []), administrator] },
    clients: [...clients, client],
    ...(progress && {
      progress: (healed) => {
        active = undefined;
        return progress(healed);
      },
    }),
  };
};
