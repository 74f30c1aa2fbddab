/** Part of the first release's lock, copied as a user's system. */
import type { AuditedSystem } from 'ironkeel';
import { lockSystem } from './index.js';
import { lockCluster } from './refinement.js';
import type { LockTypes } from './types.js';

export const lockAudit: AuditedSystem<LockTypes> = {
  definition: lockSystem,
  model: lockCluster,
  clientMessages: ['statusRequest'],
  requestsIn: () => 0,
};
