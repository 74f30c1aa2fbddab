/** `ironkeel/systems/raft`: Raft as a transformer. */
export { type RaftClients, type RaftOptions, type RaftTypes, raft } from './transformer.js';
