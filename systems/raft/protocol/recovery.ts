/** What the saved logs of a cluster add to the applied state of one of its servers, for a restore from snapshots. */
import type { Entry } from '../shared/messages.js';
import { hasEntry } from './follower.js';
import { entriesFrom, lastTermOf, termAt } from './log.js';
import type { Raft } from './state.js';

/** The server with the most up-to-date log, as an election compares them. */
export const mostUpToDate = (servers: readonly Raft[]): Raft | undefined =>
  servers.toSorted((a, b) => lastTermOf(b.log) - lastTermOf(a.log) || b.log.last - a.log.last)[0];

/**
 * The entries after those that `ahead` has applied. If `voters` are a majority, their most up-to-date log has every
 * committed entry, which is why it could win an election.
 */
export const entriesToRecover = (ahead: Raft, voters: readonly Raft[]): readonly Entry[] => {
  const best = mostUpToDate(voters);
  const { applied, log } = ahead;
  // If `ahead` was saved so much later that this log does not continue its state, then that state has everything.
  const continues = best !== undefined && hasEntry(best, applied, termAt(log, applied) as number);
  // Not simulated: rare; a backup must have no voter whose log continues the newest state.
  return continues ? entriesFrom(best.log, applied + 1, best.log.last - applied) : [];
};
