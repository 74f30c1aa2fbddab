/** Shares the behaviors of one seed among the kinds of bug that a system can have. */
import type { SystemTypes } from '../../refinement/system-types.js';
import type { FaultName } from '../simulator/faults/faults.js';
import { claimsLiveness, safeFaults } from '../simulator/faults/faults-of-network.js';
import type { SimulatedCluster, SimulatedSystem } from '../simulator/simulated-system.js';
import type { Aim, Tolerated } from './plan.js';

const roundsPerSeed = 12;

/** A behavior's aim, and the faults that it may use. */
export type Aimed = readonly [aim: Aim, may: Tolerated];

/** Whether the simulator requires a reply for each client of this cluster, which must be one that checks liveness. */
const owesReplies = <T extends SystemTypes>({ clients, progress }: SimulatedCluster<T>): boolean =>
  progress !== undefined && clients.some(({ restingUsers }) => restingUsers !== undefined);

/** One entry for each behavior of a seed. The behaviors that heal run on `healedCluster`. */
export const aimsOf = <T extends SystemTypes>(
  { claims, definition, eventually, exceptions, model }: SimulatedSystem<T>,
  { constants, hosts, roles }: SimulatedCluster<T>,
  healedCluster: SimulatedCluster<T>,
): readonly Aimed[] => {
  const recovers = claims.recovers === true;
  const tolerated = (allows: (fault: FaultName) => boolean): Tolerated => ({
    loss: allows('loss'),
    duplicate: allows('duplicate'),
    reorder: allows('reorder'),
    jump: allows('jump'),
    restart: allows('restart') && (definition.refinement.protocol.boot !== undefined || recovers),
    forget: allows('forget') && recovers && roles === undefined,
    // A minority of all nodes may be the whole of one role.
    crash: allows('crash') && roles === undefined,
  });
  const isSafe = (fault: FaultName): boolean => safeFaults(claims, [fault]).length > 0;
  const [safe, live] = [tolerated(isSafe), tolerated((fault) => isSafe(fault) && claimsLiveness(claims, [fault]))];
  const isTimed = claims.clocks !== undefined || model(constants).invariants.some((invariant) => invariant.isTimed);
  const answers = owesReplies(healedCluster) && exceptions?.hostFailures === undefined;
  const converges = (eventually !== undefined || recovers || answers) && claims.liveUnder.length > 0;
  const hasQuorums = safe.reorder && hosts.length > 2;
  const aimIn = (round: number): Aim => {
    if (hasQuorums && (round === 5 || (round === 8 && !isTimed))) return 'quorums';
    return round === 11 || (isTimed && round % 3 !== 1) ? 'deadlines' : 'elections';
  };
  return Array.from({ length: roundsPerSeed }, (_, round): Aimed[] => [
    [aimIn(round), safe],
    // These are several times as short as the others.
    ...Array<Aimed>(converges ? 2 : 0).fill(['convergence', live]),
  ]).flat();
};
