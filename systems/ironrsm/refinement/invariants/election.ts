/**
 * Invariants against deposing a leader without cause (README.md, "checkViewTimeout"). Needless elections break neither
 * safety nor liveness, but they slow clients down.
 */
import { type ClusterInvariant, everyStep } from '../../../../src/refinement/cluster/cluster.js';
import type { Replica } from '../../protocol/protocol.js';
import type { RsmMessage } from '../../shared/messages.js';
import { type RsmHistory, sameBallot } from '../history/history.js';

type Invariant = ClusterInvariant<Replica, RsmMessage, RsmHistory>;

/** The keys whose entries changed in `fresh`, `waiting` or `done`. A request has the same key in all three tables. */
function* changedKeys(before: Replica, { election: { fresh, waiting }, executor }: Replica) {
  const [was, done] = [before.executor.machine.sessions.done, executor.machine.sessions.done];
  if (fresh !== before.election.fresh) yield* fresh.diff(before.election.fresh);
  if (waiting !== before.election.waiting) yield* waiting.diff(before.election.waiting);
  if (done !== was) yield* done.diff(was);
}

const executedIsNotHeld: Invariant = everyStep(
  'no replica holds a request that it executed',
  'README.md, "execute" and "statePiece"',
  (before, after) => {
    for (const key of changedKeys(before, after)) {
      const done = typeof key === 'number' ? after.executor.machine.sessions.done.get(key) : undefined;
      if (done === undefined) continue;
      for (const held of [after.election.fresh.get(key), after.election.waiting.get(key)])
        if (held?.tag === 'execute' && held.seqno === done.seqno) return { session: held.session, seqno: held.seqno };
    }
    return undefined;
  },
);

const suspicionsHaveACause: Invariant = everyStep(
  'a replica suspects the leader at the end of an epoch only if a request has waited throughout',
  'README.md, "checkViewTimeout"',
  ({ election: was }, { election: is, executor, constants }) => {
    const endsEpoch = is.epochEndMs !== was.epochEndMs && sameBallot(is.view, was.view);
    if (!endsEpoch || was.waiting.size > 0) return undefined;
    const { members } = executor.machine.membership;
    return is.suspectors.some((i) => members[i]?.address === constants.me) ? { view: is.view } : undefined;
  },
);

export const electionInvariants: readonly Invariant[] = [executedIsNotHeld, suspicionsHaveACause];
