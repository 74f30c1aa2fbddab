/** What a replica records of what it did: the actions of README.md by name. */

import type { ActionRecord } from '../../../src/host/action-record.js';
import type { ServiceAction } from '../../../src/replication/host/action.js';

/** The actions that carry nothing, made once: records cost no allocation. */
export const actions = {
  enterNewView: { action: 'enterNewView' },
  enterPhase2: { action: 'enterPhase2' },
  truncate: { action: 'truncate' },
  checkViewTimeout: { action: 'checkViewTimeout' },
  checkSuspicions: { action: 'checkSuspicions' },
  heartbeat: { action: 'heartbeat' },
  beginRound: { action: 'beginRound' },
  beginThriftyRound: { action: 'beginThriftyRound' },
  answerReads: { action: 'answerReads' },
  turnReadsAway: { action: 'turnReadsAway' },
} as const;

/**
 * One action of a replica, in the order in which it happened. `process`: it consumed a packet. The others' witnesses:
 * how many requests a nomination took from the queue; what was told of the state; whom a progress check asked; who is
 * to lead next; the position until which a tick is owed.
 */
export type ReplicaAction = ActionRecord<
  keyof typeof actions | ServiceAction['action'] | 'nominate' | 'checkProgress' | 'handOver' | 'tick'
>;
