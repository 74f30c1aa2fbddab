/** IronRSM's decision rules and temporary modes. */
import type { Decisions } from '../../../../src/checks/simulator/checkers/decisions.js';
import { putOffMax } from '../../../../src/refinement/run/protocol-runner.js';
import type { RsmTypes } from '../../refinement/types.js';
import { ballotRules } from './ballots.js';
import { type PaxosStep, paxosJournal } from './journal.js';
import { logRules } from './log.js';
import { paxosModes } from './modes.js';

export const ironrsmDecisions: Decisions<RsmTypes, PaxosStep> = {
  journal: paxosJournal,
  rules: [...ballotRules, ...logRules],
  modes: paxosModes,
  // A replica without host code defers its actions for this many packets, to send its votes first.
  lateStepsMax: putOffMax + 2,
};
