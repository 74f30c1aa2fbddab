/** Membership invariants (README.md, "There is one list of hosts", "A leaving host takes nothing along"). */
import { type Evidence, ofHistory } from '../../../../src/refinement/cluster/cluster.js';
import type { HostState } from '../../protocol/protocol.js';
import type { KvMessage } from '../../shared/messages.js';
import type { KvCluster, KvHistory } from '../history/history.js';
import { type Invariant, indexOf, inTransit, invariant, isGoneFor, ownRanges, statesOf } from './form.js';

export const rostersAgree: Invariant = ofHistory<HostState, KvMessage, KvHistory>(
  'RostersAgree',
  'README.md, "There is one list of hosts"',
  ({ history }) => history.rosterConflict ?? undefined,
);

const leaverDefect = (cluster: KvCluster, leaver: HostState): Evidence => {
  const index = indexOf(cluster, leaver);
  const gone = statesOf(cluster).find((state) => isGoneFor(state, index));
  if (gone === undefined) return undefined;
  const [own] = ownRanges(leaver);
  if (own !== undefined) return { left: index, for: gone.index, owns: own };
  // Pieces that the removed host sent may still be unsettled at hosts that have not received its `farewell`.
  const hasCome = (to: number): boolean => isGoneFor(statesOf(cluster)[to] as HostState, index);
  for (const { from, to, seqno } of inTransit(cluster))
    if (to === index || (from === index && hasCome(to))) return { left: index, from, to, seqno };
  return undefined;
};

export const whoLeftHasNothing: Invariant = invariant(
  'RemovedHostsAreEmpty',
  'README.md, "A leaving host takes nothing along"',
  (cluster) => statesOf(cluster).map((state) => leaverDefect(cluster, state)),
  function* (cluster, { before, after }) {
    // Check only if a roster changed, or the map of a host that has left did.
    if (before.roster === after.roster && (before.map === after.map || !isGone(cluster, after))) return;
    for (const state of statesOf(cluster)) yield leaverDefect(cluster, state);
  },
);

const isGone = (cluster: KvCluster, { constants }: HostState): boolean =>
  cluster.history.roster.hosts.some(({ address, standing }) => address === constants.me && standing === 'left');
