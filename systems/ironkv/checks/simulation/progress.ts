/**
 * What is demanded of IronKV once the faults have healed (README.md, "Liveness"; IronFleet, SOSP 2015, section 5.2.4).
 */
import type { Healed, Progress } from '../../../../src/checks/simulator/progress.js';
import { answersTo, type Resting } from '../../../../src/checks/simulator/simulated-users.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { HostState } from '../../protocol/protocol.js';

/** The peers that do not hear the host's bound, or of their own horizon there, or which hosts there are. */
const unheard = ({ peers, bounds, horizons, index, roster }: HostState): readonly number[] =>
  [...peers]
    .filter(
      ([i, { announced, warned, introduced }]) =>
        announced < (bounds[index] ?? 0) || warned < (horizons[i] ?? 0) || (index >= 0 && introduced < roster.version),
    )
    .map(([i]) => i);

/**
 * Every client and administrator is answered, all is announced, every message given to single delivery is acked, every
 * accepted move is done. The slowest way there: `resendMsMax` (400 ms drawn at most) passes before the first of several
 * bodies is sent again, of 200 pieces that travel one at a time; a client is redirected while a range travels. That is
 * below 2 s.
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
