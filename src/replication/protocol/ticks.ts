/** Ticks keep the application's time moving while no client writes, and remove expired keys. */
import { versionOf } from '../shared/messages.js';
import { isMember } from './members.js';
import { membershipOf, type ServiceReplica } from './state.js';

/** Whether a replica has a reason to tick at all: its application is waiting for some time to come. */
export const awaitsTime = (s: ServiceReplica): boolean => {
  const { app } = s.constants.configuration;
  if (versionOf(membershipOf(s)) < 2 || !isMember(s)) return false;
  return app.expiry?.isPending(s.executor.machine.app) ?? app.takesTime === true;
};
