/**
 * The invariants of IronRSM (after the proof of IronFleet's RSL), as named values with their sources, each checked on
 * simulated clusters.
 */
import { answerInvariants } from './answers.js';
import { pausesAreBounded, sumsAreTrue, tablesAreBounded } from './bounds.js';
import { electionInvariants } from './election.js';
import { membersAct } from './members.js';
import { messageInvariants } from './messages.js';
import { readInvariants } from './reads.js';
import { replicaInvariants } from './replicas.js';

/** All invariants, starting with those on the replicas' states. */
export const ironrsmInvariants = [
  ...replicaInvariants,
  tablesAreBounded,
  pausesAreBounded,
  sumsAreTrue,
  membersAct,
  ...messageInvariants,
  ...readInvariants,
  ...answerInvariants,
  ...electionInvariants,
];
