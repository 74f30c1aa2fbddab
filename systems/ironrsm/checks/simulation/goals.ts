/** Coverage goals. A simulation campaign that does not reach them is vacuous. */

import type { Transition } from '../../../../src/refinement/host/transition.js';
import { ofAnswer, ofSessions, serviceGoals } from '../../../../src/replication/checks/simulation/goals.js';
import { votedMax } from '../../protocol/protocol.js';
import type { RsmTypes } from '../../refinement/types.js';
import type { Member, Membership, RsmMessage } from '../../shared/messages.js';

/** The names of the goals. */
export const ironrsmGoals = [
  ...serviceGoals,
  'view change',
  'truncation',
  'inherited vote or filled gap',
  'catch-up from the log',
  'batch fetched',
  'read that waited for operations',
  'reads turned away',
  'thrifty round',
  'forgetful replica let in again',
  'batch of an earlier configuration void',
  'replica awaited',
  'new replica let in',
  'replica removed',
  'limits changed',
  'four members got a fifth',
  'one of five members removed',
  'leader replaced',
  'two changes held at once',
] as const;

type Goal = (typeof ironrsmGoals)[number];
type RsmTransition = Transition<RsmTypes>;

const ofPacket = (t: RsmTransition, tag: RsmMessage['tag']): Goal | undefined => {
  const { before, after } = t;
  switch (tag) {
    case 'open':
    case 'request':
      return ofAnswer(t);
    case 'read':
      return [...after.reads.queue.items.values()].some(({ opn }) => opn > after.executor.opsComplete)
        ? 'read that waited for operations'
        : undefined;
    case 'change': {
      const { fresh, waiting } = after.election;
      const held = [...fresh.values(), ...waiting.values()].filter((request) => request.tag === 'change');
      return fresh !== before.election.fresh && held.length > 1 ? 'two changes held at once' : undefined;
    }
    case 'batchSupply':
      return after.learner === before.learner ? undefined : 'batch fetched';
    case 'statePiece':
      return after.executor.opsComplete > before.executor.opsComplete ? 'state transfer' : undefined;
    default:
      return undefined;
  }
};

const ofChange = ({ election, executor }: RsmTransition['before'], is: Membership): Goal => {
  const was = executor.machine.membership;
  const sizes = `${was.members.length} to ${is.members.length}`;
  if (is.awaited !== null && is.awaited !== was.awaited)
    return is.members.includes(was.members[election.view.proposer] as Member) ? 'replica awaited' : 'leader replaced';
  if (sizes === '4 to 5') return 'four members got a fifth';
  if (sizes === '5 to 4') return 'one of five members removed';
  if (is.members.length > was.members.length) return 'new replica let in';
  if (is.former.length > was.former.length) return 'replica removed';
  return is.limits === was.limits ? 'forgetful replica let in again' : 'limits changed';
};

const ofExecution = (t: RsmTransition): Goal | readonly Goal[] | undefined => {
  const { before, after } = t;
  const { membership } = after.executor.machine;
  if (membership.configuration !== before.executor.machine.membership.configuration) {
    const voids = [...before.acceptor.votes.keys()].some((opn) => opn > before.executor.opsComplete);
    return [ofChange(before, membership), ...(voids ? (['batch of an earlier configuration void'] as const) : [])];
  }
  return ofSessions(t);
};

/** The goals that a protocol step reaches, if any. */
export const reached = (t: RsmTransition): Goal | readonly Goal[] | undefined => {
  const { step, before, after } = t;
  switch (step.tag) {
    case 'execute':
      return ofExecution(t);
    case 'enterPhase2':
      return before.proposer.ballot.seqno > 1 || before.proposer.ballot.proposer > 0 ? 'view change' : undefined;
    case 'truncate':
      return 'truncation';
    case 'nominate':
      return votedMax(before.proposer) >= before.proposer.nextOpn ? 'inherited vote or filled gap' : undefined;
    case 'decide':
      return after.executor.decided?.ballot === null ? 'catch-up from the log' : undefined;
    case 'beginThriftyRound':
      return 'thrifty round';
    case 'answerReads':
      return 'read answered without the log';
    case 'turnReadsAway':
      return 'reads turned away';
    case 'process':
      return ofPacket(t, step.packet.message.tag);
    default:
      return undefined;
  }
};
