/** The progress that every engine must make after the faults have healed. */
import type { Healed, Progress } from '../../../checks/simulator/checkers/progress.js';
import { answersTo, type Resting } from '../../../checks/simulator/users/simulated-users.js';
import { type Check, holds } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { isMember } from '../../protocol/members.js';
import type { ServiceReplica } from '../../protocol/state.js';
import { counter } from '../../shared/applications/counter.js';
import type { Configuration } from '../../shared/configuration.js';
import type { Membership } from '../../shared/messages.js';
import type { OrderBook } from './admin-log.js';
import type { RsmClientHistory } from './history.js';

/** The latest membership on any host, running or not. */
export const latestMembership = (hosts: readonly EndPoint[], stateOf: (host: EndPoint) => ServiceReplica): Membership =>
  hosts
    .map((host) => stateOf(host).executor.machine.membership)
    .reduce((a, b) => (b.configuration > a.configuration ? b : a));

/**
 * Every user gets the outcome of its request and a reply to a new one, all running replicas reach the same position,
 * and a counter is exact. `alsoHolds` is the engine's own check at that point.
 */
export const serviceProgress = (
  { replicas, joined = [], app }: Configuration,
  clients: readonly Resting[],
  history: RsmClientHistory,
  { running, stateOf }: Healed<ServiceReplica>,
  orders?: OrderBook,
  alsoHolds: () => Check = () => holds,
): Progress => {
  const hosts = [...replicas, ...joined];
  const latest = (): Membership => latestMembership(hosts, stateOf);
  const executed = (): readonly number[] => running.map((host) => stateOf(host).executor.opsComplete);
  const agree = (): boolean => new Set(executed()).size === 1;
  const outside = (): readonly EndPoint[] => {
    const { members, awaited } = latest();
    const wanted = [...members.map(({ address }) => address), awaited?.address];
    return running.filter((host) => wanted.includes(host) && !isMember(stateOf(host)));
  };
  return answersTo(clients, {
    reached: () => agree() && outside().length === 0,
    waitingFor: () => [
      ...(agree() ? [] : [`the running replicas to reach the same position, instead of ${executed().join(', ')}`]),
      ...outside().map((host) => `${host} to rejoin`),
    ],
    check: () => {
      const failed = [orders?.check() ?? holds, alsoHolds()].find(E.isLeft);
      const [one] = running;
      if (failed !== undefined || app !== counter || one === undefined) return failed ?? holds;
      return history.counted(stateOf(one).executor.machine.app as number);
    },
  });
};
