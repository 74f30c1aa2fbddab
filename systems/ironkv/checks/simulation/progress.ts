/** IronKV's liveness goal once the faults have healed (README.md, "Liveness"; IronFleet, SOSP 2015, section 5.2.1). */
import type { Healed, Progress } from '../../../../src/checks/simulator/checkers/progress.js';
import { answersTo, type Resting } from '../../../../src/checks/simulator/users/simulated-users.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { HostState } from '../../protocol/protocol.js';

/** The peers that have not been sent this host's latest bound, its horizon for them, or its roster. */
const unheard = ({ peers, bounds, horizons, index, roster }: HostState): readonly number[] =>
  [...peers]
    .filter(
      ([i, { announced, warned, introduced }]) =>
        announced < (bounds[index] ?? 0) || warned < (horizons[i] ?? 0) || (index >= 0 && introduced < roster.version),
    )
    .map(([i]) => i);

/**
 * The goal: all clients and administrators have replies, nothing is left to announce, all bodies are acked, and all
 * accepted moves are done. In the worst case, a retransmission waits for `resendMsMax` (at most 400 ms here), 200
 * pieces travel one at a time, and a client is redirected meanwhile. That takes less than 2 s.
 */
export const answersAndDeliveries = (
  outside: readonly Resting[],
  { running, stateOf }: Healed<HostState>,
): Progress => {
  const owing = (): readonly EndPoint[] =>
    running.filter((host) => {
      const state = stateOf(host);
      return state.unacked.size > 0 || state.moves.length > 0 || unheard(state).length > 0;
    });
  return answersTo(outside, {
    reached: () => owing().length === 0,
    waitingFor: () =>
      owing().map((host) => {
        const { unacked, moves } = stateOf(host);
        const lacking = unheard(stateOf(host)).length;
        return `host ${host} with ${unacked.size} unacknowledged bodies, ${moves.length} moves and ${lacking} pending announcements`;
      }),
  });
};
