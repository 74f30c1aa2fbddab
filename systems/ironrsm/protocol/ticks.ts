/** Ticks keep the application's time moving, and remove expired keys (README.md, "tick"). */
import { admitsTick, awaitsTime, isTickDue } from '../../../src/replication/protocol/ticks.js';
import { awaitsConfirmation } from '../shared/first-results.js';
import { type TickRequest, tickSilenceMsMax, versionOf } from '../shared/messages.js';
import { estimated } from './acceptor.js';
import { isQueueFull } from './capacity.js';
import { isMember } from './configurations.js';
import { heldOrFull, keyOf } from './election.js';
import { held, isLeading, isMine } from './proposer.js';
import { type Effect, membershipOf, type Replica } from './state.js';

/**
 * Holds a tick request. Returns `undefined` before protocol version 2, on a non-member, if `opn` is not the next
 * position, or if the replica cannot hold another tick.
 */
export const ticked = (s: Replica, opn: number): Effect | undefined => {
  if (versionOf(membershipOf(s)) < 2 || !isMember(s) || opn !== s.executor.opsComplete) return undefined;
  const r: TickRequest = { tag: 'tick', opn };
  const key = keyOf(r, s.constants.configuration.parameters.sessionWindow);
  return heldOrFull(s, key, r) || (isMine(s) && isQueueFull(s, r)) ? undefined : held(s, r);
};

/** Whether a follower of a new cluster waits for its leader to turn on the confirmation of results. */
export const awaitsLeader = (s: Replica): boolean => {
  const { app, sessions, membership } = s.executor.machine;
  const executed = { version: versionOf(membership), app, hasServed: sessions.uses !== sessions.nextSession };
  return !isLeading(s) && awaitsConfirmation(s.constants.configuration, executed);
};

/**
 * Decides whether a replica without host code ticks: returns the next log position if a tick is due, and otherwise
 * nothing. The protocol has no tick timer, so it uses the last batch's age.
 */
export const tickPositions = (s: Replica, _: unknown, nowMs: number): readonly number[] => {
  if (!awaitsTime(s) && !awaitsLeader(s)) return [];
  const { machine, opsComplete } = s.executor;
  if (!isLeading(s)) {
    const stamp = estimated(s.acceptor, nowMs);
    return stamp - machine.time >= tickSilenceMsMax && admitsTick(s, stamp, false) ? [opsComplete] : [];
  }
  if (s.proposer.nextOpn > opsComplete) return [];
  return isTickDue(s, nowMs + s.proposer.ahead) ? [opsComplete] : [];
};
