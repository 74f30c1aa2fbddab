/** `ironkeel/systems/raft`: Raft as two transformers, and as an engine of the replicated service. */
export { type ReplicatedOptions, type ReplicatedSystem, replicated } from './replicated.js';
export { raftSystem } from './system.js';
export { type RaftOptions, type RaftTypes, raft } from './transformer.js';
