/** The decision rules and temporary modes of every system that runs the Raft core (README.md, "Checks"). */
import type { WithRaft } from '../../protocol/core.js';
import { electionRules } from './elections.js';
import { type FrontView, raftJournal } from './journal.js';
import { logRules } from './log.js';
import { memberRules } from './members.js';
import { raftModes } from './modes.js';
import { voteProbes } from './probes.js';
import { snapshotRules } from './snapshots.js';

/** The `decisions` of a front's simulation. */
export const raftDecisions = <S extends WithRaft>(front: FrontView<S>) => ({
  journal: () => raftJournal(front),
  rules: [...electionRules, ...logRules, ...snapshotRules, ...memberRules],
  modes: raftModes,
  probes: voteProbes,
});
