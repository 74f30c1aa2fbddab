/** `ironkeel/systems/ironkv/replicated`: IronKV with a Raft group for each host. */
export { ironkvReplicated } from '../replicated/system.js';
