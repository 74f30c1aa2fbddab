/** IronRSM's cluster-level checks: ghost history, invariants, and refinement of the spec. */

import type { ClusterModel } from '../../../src/refinement/cluster/cluster.js';
import { serviceRefinement } from '../../../src/replication/refinement/cluster.js';
import type { RsmSpec, RsmStep } from '../../../src/replication/spec.js';
import type { Replica } from '../protocol/protocol.js';
import type { Configuration } from '../shared/configuration.js';
import type { RsmMessage } from '../shared/messages.js';
import { RsmHistory } from './history/history.js';
import { ironrsmInvariants } from './invariants/invariants.js';

const fromScratch: ReadonlySet<string> = new Set(['2a', '2b', 'read']);

/** The model of a cluster, for its judge. */
export const ironrsmCluster = (
  configuration: Configuration,
): ClusterModel<Replica, RsmMessage, RsmHistory, RsmSpec, RsmStep> => ({
  history: () => new RsmHistory(configuration),
  remember: (history, { host, after, sends }) => {
    history.remember(sends);
    if (host !== undefined && after !== undefined) history.rememberPosition(host, after);
  },
  invariants: ironrsmInvariants,
  refinement: serviceRefinement<Replica, RsmMessage, RsmHistory>(configuration, ({ sent }) => {
    // Rebuild the history from the sent packets, independently of the incremental one. Proposals and votes show which
    // batches were chosen, and their order relative to each read shows which were chosen before it.
    const history = new RsmHistory(configuration);
    history.remember([...sent.packets()].filter(({ message: { tag } }) => fromScratch.has(tag)));
    return history;
  }),
});
