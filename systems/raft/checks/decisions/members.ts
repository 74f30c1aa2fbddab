/** The rules for changing members and for transferring leadership. */
import type { DecisionRule } from '../../../../src/checks/index.js';
import type { Raft } from '../../protocol/state.js';
import { termIn, votersIn } from '../../refinement/history.js';
import { caughtUpEntries } from '../../shared/core.js';
import { nameOf, type RaftStep } from './journal.js';

const configIndex = ({ configs }: Raft): number => configs.at(-1)?.index ?? 0;

const reconfigures = ({ before, after }: RaftStep): boolean =>
  after.role === 'leader' && configIndex(after) > before.log.last;

const votersOnlyIn = (r: Raft, other: Raft): readonly string[] =>
  votersIn(r)
    .map(nameOf)
    .filter((name) => !votersIn(other).map(nameOf).includes(name));

export const memberRules: readonly DecisionRule<RaftStep>[] = [
  {
    name: 'a leader changes members only after the previous change is committed',
    source: 'Ongaro, 2014, section 4.1',
    brokenBy: (step) => {
      const [previous, { commit }] = [configIndex(step.before), step.before];
      return reconfigures(step) && previous > commit && { previous, commit };
    },
  },
  {
    name: 'a leader changes members only after an entry of its term is committed',
    source: 'Ongaro, raft-dev, 2015',
    brokenBy: (step) => {
      const { commit, term } = step.before;
      return reconfigures(step) && termIn(step.before, commit) !== term && { commit, term };
    },
  },
  {
    name: 'a change adds or removes at most one voter',
    source: 'Ongaro, 2014, section 4.1',
    brokenBy: (step) => {
      if (!reconfigures(step)) return false;
      const [added, removed] = [votersOnlyIn(step.after, step.before), votersOnlyIn(step.before, step.after)];
      return added.length + removed.length > 1 && { added, removed };
    },
  },
  {
    name: 'a server becomes a voter only after it has caught up',
    source: 'Ongaro, 2014, section 4.2.1',
    brokenBy: (step) => {
      const { before, after, journal } = step;
      if (!reconfigures(step)) return false;
      const needed = Math.max(configIndex(before), before.commit - caughtUpEntries);
      const voter = votersOnlyIn(after, before).find((name) => (journal.acknowledged.get(name)?.match ?? -1) < needed);
      return voter !== undefined && { voter, needed, acknowledged: journal.acknowledged.get(voter) };
    },
  },
  {
    name: 'a removed leader steps down only after its removal is committed',
    source: 'Ongaro, 2014, section 4.2.2',
    brokenBy: ({ action, before }) =>
      action === 'abdicate' && configIndex(before) > before.commit && { commit: before.commit },
  },
  {
    name: 'a leader appends nothing during a leadership transfer',
    source: 'Ongaro, 2014, section 3.10, step 1',
    brokenBy: ({ before, after }) =>
      after.log.last > before.log.last && Boolean(after.lead?.handover) && { index: after.log.last },
  },
  {
    name: 'a leader asks its successor to campaign only once that has the whole log',
    source: 'Ongaro, 2014, section 3.10, steps 2 and 3',
    brokenBy: ({ sent, after: { lead, log }, journal }) => {
      const to = sent.find(({ message }) => message.tag === 'timeoutNow')?.target;
      // A removed leader cannot wait, so it names the best successor that it has.
      if (to === undefined || lead === null) return false;
      const peer = lead.peers.find(({ address }) => address === to);
      const match = peer && journal.acknowledged.get(nameOf(peer))?.match;
      return match !== log.last && { to, match, last: log.last };
    },
  },
  {
    name: 'a leader aborts a transfer at its first heartbeat after an election timeout',
    source: 'Ongaro, 2014, section 3.10',
    isDuty: true,
    brokenBy: ({ action, nowMs, parameters, journal: { transferSinceMs: sinceMs = nowMs } }) =>
      action === 'heartbeat' &&
      nowMs > sinceMs &&
      nowMs - sinceMs >= parameters.electionTimeoutMs && { sinceMs, nowMs },
  },
];
