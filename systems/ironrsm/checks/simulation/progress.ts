/**
 * IronRSM's liveness requirements after the faults heal (IronFleet, SOSP 2015, section 5.1.4; Cloudflare's election
 * storm of 2020).
 */

import type { Healed, Progress } from '../../../../src/checks/simulator/checkers/progress.js';
import type { Resting } from '../../../../src/checks/simulator/users/simulated-users.js';
import type { OrderBook } from '../../../../src/replication/checks/simulation/admin-log.js';
import type { RsmClientHistory } from '../../../../src/replication/checks/simulation/history.js';
import { latestMembership, serviceProgress } from '../../../../src/replication/checks/simulation/progress.js';
import { holds, violated } from '../../../../src/spec/check.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { Replica } from '../../protocol/protocol.js';
import { ballotOrder, configurationIn, sameBallot } from '../../refinement/history/history.js';
import type { Configuration } from '../../shared/configuration.js';
import { type Ballot, ballotSpan, type Membership } from '../../shared/messages.js';

/**
 * How many view changes are tolerated. Each of five replicas may need to be deposed while the epochs double, and the
 * limit adds a margin. Epochs capped below 300 ms are too short for a healed cluster's backlog, so even productive
 * views time out. The limit grows in proportion.
 */
const viewChangesMaxOf = (longestEpochMs: number): number => 20 * Math.max(1, Math.ceil(300 / longestEpochMs));

/** Numbers the views of a configuration consecutively. */
const viewNumber = ({ seqno, proposer }: Ballot, replicas: number): number =>
  (seqno % ballotSpan) * replicas + proposer;

const latestViewOf = (hosts: readonly EndPoint[], stateOf: (host: EndPoint) => Replica): Ballot =>
  hosts.map((host) => stateOf(host).election.view).reduce((a, b) => (ballotOrder(a, b) < 0 ? b : a));

/** A held request raises suspicion at the end of the second epoch, and the peers learn of it during the third. */
const epochsOfLastingView = 3;

/**
 * Returns a predicate, to call after every step: has a majority completed `epochsOfLastingView` epochs in the latest
 * view? A majority suffices because some replicas may hold requests that the leader never received, and their epochs
 * stay long.
 */
const viewLasts = ({ running, stateOf }: Healed<Replica>): (() => boolean) => {
  const seen = new Map<EndPoint, { readonly view: Ballot; readonly epochEndMs: number; readonly ended: number }>();
  const endedIn = (latest: Ballot, host: EndPoint): number => {
    const { view, epochEndMs } = stateOf(host).election;
    const was = seen.get(host);
    const ended = was && sameBallot(was.view, view) ? was.ended + Number(was.epochEndMs !== epochEndMs) : 0;
    seen.set(host, { view, epochEndMs, ended });
    return sameBallot(view, latest) ? ended : 0;
  };
  return () => {
    const { members } = latestMembership(running, stateOf);
    // A non-member may be in a view that no other replica ever learns of.
    const present = members.map(({ address }) => address).filter((host) => running.includes(host));
    const latest = latestViewOf(present, stateOf);
    const content = present.filter((host) => endedIn(latest, host) >= epochsOfLastingView);
    return 2 * content.length > members.length;
  };
};

/**
 * Requires that every user gets the outcome of its pending request and a reply to a new one, and that all running
 * replicas reach the same log position. There may be at most `viewChangesMaxOf` view changes, and a counter must end up
 * exact. Afterwards, a view must last while the clients are idle.
 *
 * The worst case takes 12 s, or three views of two epochs each. Every replica has just started the longest epoch (2,000
 * ms), a request must wait through the next epoch to raise suspicion, and the next two leaders have crashed.
 */
export const answersAndAgreement = (
  constants: Configuration,
  clients: readonly Resting[],
  history: RsmClientHistory,
  healed: Healed<Replica>,
  orders?: OrderBook,
): Progress => {
  const { replicas, joined = [], parameters } = constants;
  const { running, stateOf } = healed;
  const hosts = [...replicas, ...joined];
  const latest = (): Membership => latestMembership(hosts, stateOf);
  const latestView = (): Ballot => latestViewOf(running, stateOf);
  const viewAtHeal = latestView();
  const viewsSinceHeal = (): number => {
    const view = latestView();
    const isSame = configurationIn(view) === configurationIn(viewAtHeal);
    const { length } = latest().members;
    return viewNumber(view, length) - (isSame ? viewNumber(viewAtHeal, length) : 0);
  };
  const viewChangesMax = viewChangesMaxOf(parameters.viewTimeoutMsMax);
  // Stop waiting once the limit is far exceeded. The final check then reports the storm.
  const storms = (): boolean => viewsSinceHeal() > 3 * viewChangesMax;
  const demanded = serviceProgress(constants, clients, history, healed, orders, () => {
    const viewChanges = viewsSinceHeal();
    if (viewChanges <= viewChangesMax) return holds;
    return violated('ELECTION_STORM', 'after the faults heal, replicas settle on a view', {
      viewChanges,
      viewChangesMax,
    });
  });
  const lasts = viewLasts(healed);
  const afterwards = (): Progress => ({
    withinSteps: demanded.withinSteps,
    withinMs: demanded.withinMs,
    reached: lasts,
    waitingFor: () => [`a view that lasts ${epochsOfLastingView} epochs while the clients are idle`],
  });
  return { ...demanded, reached: () => demanded.reached() || storms(), afterwards };
};
