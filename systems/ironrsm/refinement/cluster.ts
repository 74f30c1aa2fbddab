/**
 * What is stated over a whole cluster of IronRSM: its ghost history, its invariants, and how it refines the service.
 */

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
    // Votes and proposals in the set of sent packets say what was chosen, and their order among reads what that was
    // when one was asked, whatever the running history says.
    const history = new RsmHistory(configuration);
    history.remember([...sent.packets()].filter(({ message: { tag } }) => fromScratch.has(tag)));
    return history;
  }),
});
