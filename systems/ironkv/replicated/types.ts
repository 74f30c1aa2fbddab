/** The types of `ironkv-replicated` in one bundle. They name the host without loading it. */
import type { GroupHost, ReplicatedTypes } from '../../raft/public/transformer.js';
import type { KvMachine } from '../host/machine.js';
import type { KvTypes } from '../refinement/types.js';

/** IronKV's types inside those of a group's member. */
export type ReplicatedKvTypes = ReplicatedTypes<KvTypes, GroupHost<KvMachine>>;
