/** `ironkeel/systems/raft/shared`: what the host code of a replicated system may import. */
export type { CapturedImage, Image } from '../shared/core.js';
export { actionRepeatsMax, type LoggedAction, type Plan } from '../shared/groups/entries.js';
export type { HostMachine, MachineIo } from '../shared/groups/machine.js';
