/**
 * Two gateways on one copy of the store. A call costs far less than through a cluster, so this covers longer histories,
 * and values that are large enough for sliced reads and fragmented events.
 */

import { VirtualTime } from '../../checks/simulator/machine/virtual-time.js';
import type { SimulatedCluster } from '../../checks/simulator/simulated-system.js';
import type { Random } from '../../platform/random.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { holds } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';
import { Gateway } from '../gateway/gateway.js';
import { type EtcdState, initialState } from '../store/state.js';
import { startApiClients } from './api-clients.js';
import { startLargeDeletes } from './large-deletes.js';
import { EtcdMonitor } from './monitor.js';
import { tracedEtcd } from './traced.js';

type Execute = (command: Uint8Array) => Uint8Array;

/** Takes a gateway's command to the store, and returns its reply. */
export type LocalSession = (command: Uint8Array, execute: Execute) => Uint8Array;

/** Makes some hundred calls, in a simulated time of its own. */
export const runLocally = (
  random: Random,
  hasLargeValues: boolean,
  session: LocalSession = (command, execute) => execute(command),
  hasLargeDeletes = false,
): EtcdMonitor => {
  const [time, monitor] = [new VirtualTime(), new EtcdMonitor()];
  const after = (ms: number, callback: () => void): void => void time.after(ms, callback);
  const soon = (callback: () => void): void => after(random.between(0, 0.01), callback);
  const listeners: (() => void)[] = [];
  let state = initialState;
  const install = (next: unknown): void => {
    state = next as EtcdState;
    monitor.committed(state, time.nowMs);
    // A replica that lags takes several commands in one step.
    for (const listener of listeners) if (random.chance(0.3)) listener();
  };
  const execute: Execute = (command) => {
    const applied = tracedEtcd.apply(state, command, Math.floor(time.nowMs));
    install(applied.state);
    return applied.reply;
  };
  const request = monitor.calls.observing((command, _, done) =>
    after(random.between(0, 0.1), () => done(session(command, execute))),
  );
  const steps = { onStep: (listener: () => void) => listeners.push(listener), afterSync: soon };
  let readings = 0;
  // Each reading of this clock ends a turn, so that commands come between the slices of reads and deliveries.
  const turns = { soon, nowMs: () => 5 * readings++ };
  const gateways = [1, 2].map(() => new Gateway({ request, state: () => state }, steps, turns));
  const tick = (): void => {
    install(tracedEtcd.expiry?.sweep(state, time.nowMs));
    if (!hasLargeValues && !hasLargeDeletes && random.chance(0.03))
      install(tracedEtcd.quota?.set(state, random.pick([8000, 30_000, 1e9])));
    // A large delete must outlast several polls of the watching clients.
    after(hasLargeDeletes ? 200 : 10, tick);
  };
  install(tracedEtcd.upgraded?.(state, Infinity));
  tick();
  const world = { random, monitor, after, nowMs: () => time.nowMs, pickGateway: () => random.pick(gateways) };
  const clients = { ...world, hasLeases: () => true, isHealed: () => false };
  startApiClients(clients, hasLargeValues);
  if (hasLargeDeletes) after(210, () => startLargeDeletes(clients));
  while (time.nowMs < (hasLargeValues ? 250 : 1000) && !monitor.hasFailed) time.runNext();
  return monitor;
};

/** In one seed of four, and with large deletes, the verdict on `cluster` includes such a run. */
export const withLocalRun = <T extends HostTypes>(
  cluster: SimulatedCluster<T>,
  random: Random,
  hasLargeDeletes = false,
): typeof cluster => ({
  ...cluster,
  judgeTiming: (clockGainMs, runMs) => {
    const verdict = cluster.judgeTiming?.(clockGainMs, runMs) ?? holds;
    if (E.isRight(verdict) && hasLargeDeletes) return runLocally(random, false, undefined, true).judge(0);
    return E.isRight(verdict) && random.chance(0.25) ? runLocally(random, random.chance(0.25)).judge(0) : verdict;
  },
});
