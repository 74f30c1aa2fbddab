/** The trusted definitions, which every layer may import. */
export { type Boot, bootSource, type Drawn, drawInt } from './boot.js';
export { compact, equalBytes } from './bytes.js';
export { type Check, type CheckKind, firstViolation, holds, type Violation, violated } from './check.js';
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
export { type EndPoint, endPoint, parseEndPoint } from './endpoint.js';
export { groupAddress, groupNameOf, groupsOf, isGroupName, type NodeGroup } from './groups.js';
export { isAnnouncedSize, largeMessageBytes } from './large-requests.js';
export { libraryCaller } from './library.js';
export { add, successor } from './nat.js';
export type { Packet } from './packet.js';
export { E, O } from './prelude.js';
export { nodesWithRole, type RoleGroup, type RoleMembers, type RoleTable, roleGroups } from './roles.js';
export type { SentSet, Service } from './service.js';
export * as temporal from './temporal.js';
export { versionSource } from './version-source.js';
