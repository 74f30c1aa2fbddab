/** Vote requests for the states that a real candidate rarely meets: right after a compaction or a change of members. */
import type { ActionStep } from '../../../../src/protocol/index.js';
import type { WithRaft } from '../../protocol/core.js';
import { termIn, votersIn } from '../../refinement/history.js';
import type { Peered } from '../../shared/messages.js';
import type { CoreStep } from './journal.js';

/** Two candidates of the next term. The one with an equal log must get the vote, and the shorter log must not. */
export const voteProbes = ({
  host,
  before,
  step,
  after: { raft },
}: CoreStep<WithRaft>): readonly ActionStep<Peered<'requestVote'>>[] => {
  if (raft.log.base === before.raft.log.base && raft.configs === before.raft.configs) return [];
  const candidate = votersIn(raft).find(({ address }) => address !== host);
  if (candidate === undefined) return [];
  const { address: source, life } = candidate;
  const lastTerm = termIn(raft, raft.log.last) ?? 0;
  return [Math.max(0, raft.log.last - 1), raft.log.last].map((lastIndex) => ({
    tag: 'receive',
    packet: {
      source,
      target: host,
      message: { tag: 'requestVote', term: raft.term + 1, life, lastIndex, lastTerm, forced: true, sentMs: 0 },
    },
    timeMs: step.timeMs ?? raft.heardMs,
  }));
};
