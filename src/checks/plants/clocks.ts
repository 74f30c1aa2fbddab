/** Wrong ways for a node's clock to resume after a restart, for the plants of any system with TTLs. */
import type { Patch } from './plant.js';

const file = 'src/node/storage/node-clock.js';

/** Bug: without a reboot, the node measures its downtime by the wall clock instead of the machine's uptime. */
export const dateInsteadOfUptime: Patch = {
  file,
  find: 'return machine.uptimeMs - anchor.zeroUptimeMs;',
  replace: 'return machine.dateMs - anchor.zeroDateMs;',
};

/** Bug: after a reboot, the node measures its downtime by the wall clock instead of making its clock jump forward. */
export const dateInsteadOfLeap: Patch = { file, find: 'mayLeap ? lastMs + leapMs(lastMs, random) :', replace: '' };

/** After a reboot, the clock continues where it stopped. */
export const pauseInsteadOfLeap: Patch = { file, find: 'lastMs + leapMs(lastMs, random)', replace: 'lastMs' };
