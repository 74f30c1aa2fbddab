/** The lock's journals under audit. */

import type { AuditedSystem } from 'ironkeel';
import { lockSystem } from './index.js';
import { lockCluster } from './refinement.js';
import type { LockTypes } from './types.js';

/** What `ironkeel audit` runs on journals of the lock. Its history is a list of holders, which nothing can shorten. */
export const lockAudit: AuditedSystem<LockTypes> = {
  definition: lockSystem,
  model: lockCluster,
  clientMessages: ['statusRequest'],
  requestsIn: () => 0,
};
