/** What Raft owes once the faults have healed, besides answers to its clients. */
import type { Healed, Progress } from '../../../src/checks/index.js';
import type { EndPoint } from '../../../src/protocol/index.js';
import type { WithRaft } from '../protocol/core.js';
import { votersIn } from '../refinement/history.js';

/** After `answered`, one leader has a log that every running node has applied, and every running node votes. */
export const thenAgreement = (answered: Progress, { running, stateOf }: Healed<WithRaft>): Progress => {
  const waitingFor = (): readonly string[] => {
    const leader = running.map((host) => stateOf(host).raft).find(({ role }) => role === 'leader');
    if (leader === undefined) return ['a leader'];
    const votes = (host: EndPoint): boolean =>
      votersIn(leader).some(({ address, life }) => address === host && life === stateOf(host).life);
    return running.flatMap((host) => [
      ...(stateOf(host).raft.applied === leader.log.last ? [] : [`${host} to apply entry ${leader.log.last}`]),
      ...(votes(host) ? [] : [`${host} to vote`]),
    ]);
  };
  return {
    ...answered,
    reached: () => answered.reached() && waitingFor().length === 0,
    waitingFor: () => [...answered.waitingFor(), ...waitingFor()],
  };
};
