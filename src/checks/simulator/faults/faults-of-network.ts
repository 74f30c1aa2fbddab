/** Maps network models to the faults that they allow, and decides whether a system's claims cover a run. */
import type { NetworkSemantics } from '../../../protocol/network.js';
import type { Claims } from '../simulated-system.js';
import type { AnyFaultName, FaultName } from './faults.js';

/** No network model restricts host speed, clock speed or unauthorized packets. A clogged link preserves order. */
const always: readonly FaultName[] = ['clog', 'pause', 'skew', 'jump', 'stranger'];

/** The faults that a network allows. A packet with a bad checksum is dropped, so corruption counts as loss. */
export const faultsOf = (network: NetworkSemantics): readonly FaultName[] => [
  ...always,
  ...(network.reorders ? (['delay', 'reorder'] as const) : []),
  ...(network.drops ? (['loss', 'corrupt'] as const) : []),
  ...(network.duplicates ? (['duplicate'] as const) : []),
  // A restarted node loses its inbox, and may receive a large message a second time.
  ...(network.drops && network.duplicates
    ? (['restart', 'power', 'disk', 'date', 'rollback', 'truncate'] as const)
    : []),
  ...(network.partitions ? (['partition', 'one-way'] as const) : []),
  ...(network.crashes ? (['crash', 'forget'] as const) : []),
];

/** As `faultsOf`, with reboots wherever the power may fail. */
export const allFaultsOf = (network: NetworkSemantics): readonly AnyFaultName[] => {
  const faults = faultsOf(network);
  return faults.includes('power') ? [...faults, 'reboot'] : faults;
};

const coveredBy = (
  networks: readonly NetworkSemantics[],
  faults: readonly AnyFaultName[],
  recovers = false,
): boolean => {
  const covered = new Set(networks.flatMap(allFaultsOf));
  if (recovers && covered.has('restart')) covered.add('forget');
  return faults.every((fault) => covered.has(fault));
};

/** Whether a system claims to be live once `fired` have healed; the faults of several networks may come together. */
export const claimsLiveness = ({ liveUnder, recovers }: Claims, fired: readonly AnyFaultName[]): boolean =>
  coveredBy(liveUnder, fired, recovers);

/** Those of `faults` under which a system claims to be safe. */
export const safeFaults = <F extends AnyFaultName>(
  { safeUnder, clocks, recovers }: Claims,
  faults: readonly F[],
): readonly F[] =>
  faults.filter((fault) => coveredBy(safeUnder, [fault], recovers) && (fault !== 'jump' || clocks === undefined));
