/** The obligations of a member's host beyond its protocol (GROUPS.md). */
import type { Conduct } from '../../../../src/checks/index.js';
import { type EndPoint, holds, violated } from '../../../../src/index.js';
import type { ReplicatedTypes } from '../../refinement/groups/types.js';

/** A host takes `drop` only for a client that it has referred to the leader in the same step. */
export const memberObligations: Conduct<ReplicatedTypes> =
  () =>
  ({ transitions }) => {
    const referred = new Set<EndPoint | undefined>();
    for (const { step } of transitions) {
      const client = step.packet?.source;
      if (step.tag === 'admit') referred.add(client);
      if (step.tag === 'drop' && !referred.has(client))
        return violated('POLICY_BROKEN', 'a member drops only packets of a client that it has just referred', {
          client,
        });
    }
    return holds;
  };
