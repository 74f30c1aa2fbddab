/** Ticks keep the application's time moving while no client writes, and remove expired keys. */
import { applicationTime, tickDelayMs, tickPeriodMs, versionOf } from '../shared/messages.js';
import { isMember } from './members.js';
import { membershipOf, type ServiceReplica } from './state.js';

/** Whether a replica has a reason to tick at all: its application is waiting for some time to come. */
export const awaitsTime = (s: ServiceReplica): boolean => {
  const { app } = s.constants.configuration;
  if (versionOf(membershipOf(s)) < 2 || !isMember(s)) return false;
  return app.expiry?.isPending(s.executor.machine.app) ?? app.takesTime === true;
};

/**
 * Whether an idle leader should propose a tick at the log time `stamp`. It applies only where the protocol drives the
 * node, because host code has its own `Ticker`.
 */
export const isTickDue = (s: ServiceReplica, stamp: number): boolean =>
  wantsTick(s, stamp) && admitsTick(s, stamp, true);

/** Whether the application lets such a replica ask for a tick. */
export const admitsTick = (
  { constants, executor: { machine } }: ServiceReplica,
  stamp: number,
  leads: boolean,
): boolean => {
  const timeMs = applicationTime(machine) + stamp - machine.time + tickDelayMs(leads);
  return constants.configuration.app.expiry?.admitsTick?.(machine.app, timeMs) ?? true;
};

const wantsTick = ({ constants, executor: { machine } }: ServiceReplica, stamp: number): boolean => {
  const { expiry } = constants.configuration.app;
  const [timeMs, idleMs] = [applicationTime(machine), stamp - machine.time];
  // Not simulated: only the etcd application has a next tick.
  return (
    idleMs >= tickPeriodMs ||
    timeMs + idleMs >= (expiry?.nextTickMs?.(machine.app) ?? Infinity) ||
    expiry?.hasBacklog(machine.app, timeMs) === true
  );
};
