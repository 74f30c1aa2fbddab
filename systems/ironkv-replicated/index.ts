/** `ironkeel/systems/ironkv-replicated`: IronKV with a Raft group for each host. Its code is in `systems/ironkv`. */
export { ironkvReplicated } from '../ironkv/public/replicated.js';
