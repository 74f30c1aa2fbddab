/** `ironkeel/systems/raft`: Raft as a transformer, and as an engine of the replicated service. */
export { raftSystem } from './system.js';
export { type RaftClients, type RaftOptions, type RaftTypes, raft } from './transformer.js';
