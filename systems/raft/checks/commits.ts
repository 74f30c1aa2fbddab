/** An obligation of every host of the Raft core (README.md, "What the host adds"). */
import type { PassedStep } from '../../../src/checks/index.js';
import { type Check, holds, violated } from '../../../src/index.js';
import type { WithRaft } from '../protocol/core.js';
import { votersIn } from '../refinement/history.js';

type Step = Pick<PassedStep<never>, 'nowMs' | 'wakeAtMs' | 'awaitsSync'> & { readonly state: WithRaft };

/** A leader that postpones a commit for its own sync must have asked for a step after that sync. */
export const commitsInTime = ({ state: { raft: r }, nowMs, wakeAtMs, awaitsSync }: Step): Check => {
  if (r.lead === null || awaitsSync === true || wakeAtMs <= nowMs) return holds;
  const { peers, start } = r.lead;
  const index = Math.max(r.commit + 1, start);
  const voters = votersIn(r);
  const having = voters.filter(({ address, life }) =>
    address === r.leader
      ? r.log.last >= index
      : peers.some((peer) => peer.address === address && peer.life === life && peer.match >= index),
  );
  if (2 * having.length <= voters.length) return holds;
  return violated('POLICY_BROKEN', 'a leader commits what a quorum has, at the latest after its own sync', { index });
};
