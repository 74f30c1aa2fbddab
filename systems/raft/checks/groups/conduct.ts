/** The obligations of a member's host beyond its protocol (GROUPS.md). */
import type { Conduct } from '../../../../src/checks/index.js';
import { type EndPoint, violated } from '../../../../src/index.js';
import type { ReplicatedTypes } from '../../refinement/groups/types.js';
import { commitsInTime } from '../commits.js';

/** A host takes `drop` only for a client that it has referred to the leader in the same step, and commits in time. */
export const memberObligations: Conduct<ReplicatedTypes> = () => (passed) => {
  const referred = new Set<EndPoint | undefined>();
  for (const { step } of passed.transitions) {
    const client = step.packet?.source;
    if (step.tag === 'admit') referred.add(client);
    if (step.tag === 'drop' && !referred.has(client))
      return violated('POLICY_BROKEN', 'a member drops only packets of a client that it has just referred', {
        client,
      });
  }
  return commitsInTime(passed);
};
