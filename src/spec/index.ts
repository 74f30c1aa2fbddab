/** The trusted definitions, which every layer may import. */
export { type Boot, bootSource, type Drawn, drawInt } from './boot.js';
export { compact, equalBytes } from './bytes.js';
export {
  type Check,
  type CheckKind,
  firstViolation,
  holds,
  type Invariant,
  ofKind,
  type Violation,
  violated,
} from './check.js';
export { clockLeapMsMin } from './clock-leap.js';
export {
  choice,
  defaultsIn,
  type Members,
  memberMistakes,
  type Parameter,
  type ParametersIn,
  type ParameterTable,
  parameterMistakes,
} from './constants.js';
export { addressOf, type EndPoint, endPoint, namelessProblem, parseEndPoint, portOf } from './endpoint.js';
export { groupAddress, groupNameOf, groupsOf, isGroupName, type NodeGroup } from './groups.js';
export { isAnnouncedSize, largeMessageBytes } from './large-requests.js';
export { libraryCaller } from './library.js';
export { add, natMax, successor, UnsafeInteger } from './nat.js';
export type { IoEvent, Packet } from './packet.js';
export { E, O, unreachable } from './prelude.js';
export {
  nodesWithRole,
  type Role,
  type RoleGroup,
  type RoleMembers,
  type RoleTable,
  roleGroups,
} from './roles.js';
export type { SentSet, Service } from './service.js';
export * as temporal from './temporal.js';
export { versionSource } from './version-source.js';
