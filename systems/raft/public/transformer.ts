/** `ironkeel/systems/raft/transformer`: the transformers alone, for systems that build on them. */
export type { GroupModelParts } from '../checks/groups/model.js';
export type { GroupHost } from '../host/groups/group-host.js';
export type { HostedMachine } from '../refinement/groups/host.js';
export type { ReplicatedTypes } from '../refinement/groups/types.js';
export { replicated } from '../replicated.js';
export { raft } from '../transformer.js';
