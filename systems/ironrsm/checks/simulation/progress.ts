/**
 * What is demanded of IronRSM once the faults have healed (IronFleet, SOSP 2015, section 5.1.4; Cloudflare's election
 * storm of 2020).
 */

import type { Healed, Progress } from '../../../../src/checks/simulator/progress.js';
import type { Resting } from '../../../../src/checks/simulator/simulated-users.js';
import type { RsmClientHistory } from '../../../../src/replication/checks/simulation/history.js';
import type { OrderBook } from '../../../../src/replication/checks/simulation/order-book.js';
import { latestMembership, serviceProgress } from '../../../../src/replication/checks/simulation/progress.js';
import { holds, violated } from '../../../../src/spec/check.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { Replica } from '../../protocol/protocol.js';
import { ballotOrder, configurationIn, sameBallot } from '../../refinement/history/history.js';
import type { Configuration } from '../../shared/configuration.js';
import { type Ballot, ballotSpan, type Membership } from '../../shared/messages.js';

/**
 * Five replicas may each have to be deposed once, and epochs double meanwhile; twice that is no storm. An epoch that
 * may not grow to 300 ms is too short for what a healed cluster owes: its views end while they bring it forward, and
 * there are as many more as its epochs are shorter.
 */
const viewChangesMaxOf = (longestEpochMs: number): number => 20 * Math.max(1, Math.ceil(300 / longestEpochMs));

/** Views of one configuration in the order in which they follow each other. */
const viewNumber = ({ seqno, proposer }: Ballot, replicas: number): number =>
  (seqno % ballotSpan) * replicas + proposer;

const latestViewOf = (hosts: readonly EndPoint[], stateOf: (host: EndPoint) => Replica): Ballot =>
  hosts.map((host) => stateOf(host).election.view).reduce((a, b) => (ballotOrder(a, b) < 0 ? b : a));

/** What a replica holds raises its suspicion at the end of the second epoch; by the third the others have heard. */
const epochsOfLastingView = 3;

/**
 * Whether a view has lasted: a majority of its members has ended `epochsOfLastingView` epochs in it. To be asked after
 * every step. Not all of them: a few may hold what the leader never heard of, and their epochs stay long.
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
    // Who is no member may believe in a view that nobody ever hears of.
    const present = members.map(({ address }) => address).filter((host) => running.includes(host));
    const latest = latestViewOf(present, stateOf);
    const content = present.filter((host) => endedIn(latest, host) >= epochsOfLastingView);
    return 2 * content.length > members.length;
  };
};

/**
 * Every user has the outcome of its outstanding request and gets the reply to a new one, and all running replicas come
 * to the same number of executed operations; on the way there are not more than `viewChangesMaxOf` view changes, and a
 * counter is exact at the end. The slowest way there is 12 s long: every replica has just begun an epoch of the longest
 * length drawn (2,000 ms), a request is owed from one epoch to the next before it raises suspicion, and of five
 * replicas two that lead next have crashed: three views of two epochs each. Afterwards, while nobody asks, a view must
 * last.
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
  // Far beyond the bound nothing is waited for: the check tells.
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
