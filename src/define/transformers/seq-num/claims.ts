/** What a system claims once duplicates are dropped. */
import type { Claims } from '../../../checks/simulator/simulated-system.js';
import { type NetworkSemantics, networks } from '../../../protocol/network.js';

/** The networks that do no more than one of `covered`, except that they duplicate packets. */
const withRepeats = (covered: readonly NetworkSemantics[]): readonly NetworkSemantics[] =>
  networks.filter(({ reorders, drops, crashes }) =>
    covered.some((c) => (c.reorders || !reorders) && (c.drops || !drops) && (c.crashes || !crashes)),
  );

export const claimsWithNumbers = ({ safeUnder, liveUnder }: Claims): Claims => ({
  safeUnder: withRepeats(safeUnder),
  liveUnder: withRepeats(liveUnder),
});
