/** The coverage goals of the `rollback` and `truncate` faults. */

/** Keys in a result's `reached`. A system can list them among its goals. */
export const storageGoals = {
  rollback: 'rollback detected by a peer',
  truncate: 'damaged end of a WAL detected',
  rejoin: 'new incarnation after lost storage',
} as const;

/** The key in `reached` that counts the packets which had left when a crash erased their step. */
export const earlyRequestLost = 'early request whose step was lost';
