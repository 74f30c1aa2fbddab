/** `ironkeel/replication/abstraction`: how the library's host parts correspond to its protocol state. */
export { positions, serviceComponents, table } from './components.js';
export { activeVersion, counters, knownMembers } from './hosted.js';
export { fill, restoreService } from './restore.js';
