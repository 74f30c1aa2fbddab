/** `ironkeel/systems/raft/transformer`: the transformer alone, for systems that build on it. */
export { type RaftClients, type RaftOptions, type RaftTypes, raft } from '../transformer.js';
