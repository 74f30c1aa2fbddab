/** `ironkeel/systems/raft/transformer`: the transformers alone, for systems that build on them. */
export type { GroupModelParts } from '../checks/groups/model.js';
export type { GroupSimulationOptions } from '../checks/groups/simulation.js';
export type { GroupHost } from '../host/groups/group-host.js';
export type { GroupMachine, StateImage } from '../protocol/groups/entries.js';
export type { GroupMemberState } from '../protocol/groups/member.js';
export type { HostedMachine } from '../refinement/groups/host.js';
export type { ReplicatedTypes } from '../refinement/groups/types.js';
export { type ReplicatedOptions, type ReplicatedSystem, replicated } from '../replicated.js';
export { type RaftClients, type RaftOptions, type RaftTypes, raft } from '../transformer.js';
