/** The actions that a replica reports to the judge, named as in README.md. */

import type { ActionRecord } from '../../../src/host/action-record.js';
import type { ServiceAction } from '../../../src/replication/host/action.js';

/** The actions without a witness. They are shared, so recording them allocates nothing. */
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
 * An action of a replica. `process` consumes a packet. The witnesses are the request count for `nominate`, the digest
 * for `tellDigest`, the peers asked for `checkProgress`, the next leader for `handOver`, and the position for `tick`.
 */
export type ReplicaAction = ActionRecord<
  keyof typeof actions | ServiceAction['action'] | 'nominate' | 'checkProgress' | 'handOver' | 'tick'
>;

const nominations: ReplicaAction[] = [];

/** The shared record of a proposal of `count` requests. The WAL must serialize each record that it has not seen. */
export const nominated = (count: number): ReplicaAction => {
  nominations[count] ??= { action: 'nominate', witness: count };
  return nominations[count];
};
