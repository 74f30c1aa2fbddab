/** The types of `replicated(system)` in one bundle. */
import type { ActionStep, Bundle } from '../../../../src/index.js';
import type { SystemTypes } from '../../../../src/refinement/index.js';
import type { GroupMemberState } from '../../protocol/groups/member.js';
import type { GroupConstants } from '../../shared/groups/constants.js';
import type { ReplicatedMessage } from '../../shared/groups/messages.js';
import type { GroupsHistory } from './history.js';

/** The types of `replicated(system)`, where `T` are those of `system`, and `H` is a member's host code. */
export type ReplicatedTypes<T extends SystemTypes = SystemTypes, H = unknown> = Bundle<
  GroupConstants<T['constants']>,
  H,
  GroupMemberState<T['constants'], T['state']>,
  ReplicatedMessage,
  ActionStep<ReplicatedMessage>,
  GroupsHistory,
  T['spec'],
  T['specStep']
>;
