/** The lock in parts, for tests that change one of them. */
import type { AuditedSystem } from '../../src/checks/audit/index.js';
import type { TypesOf } from '../../src/define/define-system.js';
import { membersOf } from '../../src/define/members.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { parameterTable } from '../../systems/lock/configuration.js';
import { lockExploration as explorationOf } from '../../systems/lock/exploration.js';
import { lockHosts as hostsOf } from '../../systems/lock/host-exploration.js';
import { lockCluster } from '../../systems/lock/invariants.js';
import { lock } from '../../systems/lock/system.js';

export type LockTypes = TypesOf<typeof lock>;

export const lockSystem = await lock.definition();
export const lockRefinement = lockSystem.refinement;
export const lockSimulation = await lock.simulated();
const { constants, plain } = membersOf(parameterTable, [2, 64]);
export const plainLock = plain;
export const lockAudit: AuditedSystem<LockTypes> = {
  ...{ definition: lockSystem, model: lockCluster },
  ...{ clientMessages: ['statusRequest'], requestsIn: () => 0 },
};

export const lockExploration = (...size: Parameters<typeof explorationOf>) =>
  lock.protocolModel(explorationOf(...size));
export const lockHosts = (...size: Parameters<typeof hostsOf>) => lock.hostModel(hostsOf(...size));

/** The constants of a lock between `nodes`; `Left` has one sentence for each mistake. */
export const lockConfiguration = (nodes: readonly EndPoint[], parameters: Readonly<Record<string, number>> = {}) =>
  constants({ nodes: nodes.map((address, i) => ({ id: `${i}`, address })), application: undefined, parameters });
