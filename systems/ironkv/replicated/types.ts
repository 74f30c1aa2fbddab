/** The types of `ironkv-replicated` in one bundle. The imports are type-only, so no host code is loaded. */
import type { GroupHost, ReplicatedTypes } from '../../raft/public/transformer.js';
import type { KvMachine } from '../host/machine.js';
import type { KvTypes } from '../refinement/types.js';

/** The types of a Raft group member that replicates an IronKV host. */
export type ReplicatedKvTypes = ReplicatedTypes<KvTypes, GroupHost<KvMachine>>;
