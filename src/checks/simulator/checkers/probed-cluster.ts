/** Adds the TTL probe to a simulated cluster of a key-value store. */

import type { Random } from '../../../platform/random.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import type { DrawOptions, SimulatedCluster } from '../simulated-system.js';
import { answersTo, SimulatedUsers, type UsedClient, type UsersParts } from '../users/simulated-users.js';
import { AcknowledgedKeys } from './acknowledged-keys.js';
import { followedBy, type Healed, type Progress } from './progress.js';
import { exactTtlVersion, type StoreUnderTest } from './store-checks.js';
import { abandonedKey, type ProbeReply, type ProbeRequest, TtlProbe } from './ttl-probe.js';

/** How the probe talks to a store. `A` is a request of its client `C`, and `O` an outcome. */
export interface ProbedStore<T extends HostTypes, A, O, C extends UsedClient<T['message'], A>> {
  /** One session with `probeHabits`. Its requests also enter the cluster's history. */
  readonly users: readonly UsersParts<T['message'], A, O, C>[];
  readonly askedOf: (request: ProbeRequest) => A;
  readonly replyOf: (outcome: O) => ProbeReply;
  /** How far the store's TTLs may run ahead in a run of `runMs`, with perfect clocks. */
  readonly toleranceMs: (runMs: number) => number;
  /** The additional tolerance for a TTL that was set before `exactTtlVersion` was active. */
  readonly inexactMs?: number;
  /** Whether a host stores the key, and would have to remove it in the background once it has expired. */
  readonly stores: (state: T['state'], key: string) => boolean;
  readonly checked: Omit<StoreUnderTest, 'acknowledged'>;
}

const reachesExactTtls = ({ holdVersion = Infinity }: DrawOptions): boolean => holdVersion >= exactTtlVersion;

/**
 * The share of full runs that have the probe, among those with correct dates that can reach `exactTtlVersion`. The
 * probe adds about one simulated second to a run.
 */
const probedShare = 0.25;

/**
 * Decides whether a run has the probe. Call it after the cluster's other random choices, so that it does not change
 * them for saved seeds.
 */
export const drawsProbe = (random: Random, options: DrawOptions): boolean =>
  options.wrongDates === true || (options.tier !== 'light' && reachesExactTtls(options) && random.chance(probedShare));

const probingUser = <T extends HostTypes, A, O, C extends UsedClient<T['message'], A>>(
  probe: TtlProbe,
  user: UsersParts<T['message'], A, O, C>,
  { askedOf, replyOf }: ProbedStore<T, A, O, C>,
): UsersParts<T['message'], A, O, C> => {
  let request: ProbeRequest;
  return {
    ...user,
    next: (random) => {
      request = probe.next(random);
      return askedOf(request);
    },
    record: (io, name, asked, deadlineMs) => {
      const askedMs = io.nowMs();
      const recordEnd = user.record(io, name, asked, deadlineMs);
      return (outcome, nowMs) => {
        recordEnd(outcome, nowMs);
        return probe.settled(request, replyOf(outcome), askedMs, nowMs);
      };
    },
  };
};

const removal = <S>({ running, stateOf }: Healed<S>, stores: (state: S, key: string) => boolean): Progress => {
  const late = () => running.filter((host) => stores(stateOf(host), abandonedKey));
  return {
    withinSteps: 50_000,
    withinMs: 30_000,
    reached: () => late().length === 0,
    waitingFor: () => late().map((host) => `${host} to remove an expired key`),
  };
};

/**
 * Adds the probe to `cluster`. The run fails if a TTL ends early or grows. After the faults heal, a key must also
 * expire, and the hosts must remove an expired key in the background.
 */
export const withTtlProbe = <T extends HostTypes, A, O, C extends UsedClient<T['message'], A>>(
  cluster: SimulatedCluster<T>,
  store: ProbedStore<T, A, O, C>,
  options: DrawOptions,
): SimulatedCluster<T> => {
  const acknowledged = reachesExactTtls(options) ? new AcknowledgedKeys() : undefined;
  const probe = new TtlProbe(acknowledged);
  const machine = new SimulatedUsers(store.users.map((user) => probingUser(probe, user, store)));
  return {
    ...cluster,
    clients: [...cluster.clients, machine],
    store: acknowledged && { ...store.checked, acknowledged },
    judgeTiming: (clockGainMs, runMs) => probe.judge(clockGainMs + store.toleranceMs(runMs), store.inexactMs),
    progress: (healed) => {
      const expiry = followedBy(answersTo([machine, probe]), () => removal(healed, store.stores));
      return cluster.progress === undefined ? expiry : followedBy(cluster.progress(healed), () => expiry);
    },
  };
};
