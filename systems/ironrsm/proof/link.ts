/** Maps each step of a replica to the actions of MultiPaxos.tla and Configurations.tla. Digests stand for batches. */
import type { Transition } from '../../../src/refinement/host/transition.js';
import { type LinkedRun, type ModuleRun, majoritiesOf, provedModule } from '../../../src/tla/index.js';
import { indexOf, isMember, membershipOf, type Replica } from '../protocol/protocol.js';
import type { RsmTypes } from '../refinement/types.js';
import {
  type Ballot,
  digestOf,
  firstBallotOf,
  type Membership,
  type RsmMessage,
  replicasMax,
} from '../shared/messages.js';
import { ExecutionLink } from './execution-link.js';

type Step = Transition<RsmTypes>;

/** A proposal or a vote, in a message or in an acceptor's log. */
type Entry = { readonly ballot: Ballot; readonly opn: number } & (
  | { readonly digest: Uint8Array }
  | { readonly batch: Uint8Array }
);

const hex = (digest: Uint8Array): string => Buffer.from(digest).toString('hex');

/** The batch that the step has decided, if any. */
const decidedIn = ({ before, after }: Step): string | undefined => {
  const { decided } = after.executor;
  return decided === null || decided === before.executor.decided ? undefined : hex(digestOf(decided.batch));
};

/** The MultiPaxos of one configuration. Its acceptors are the indices of the members. */
class Consensus {
  readonly #paxos: ModuleRun;
  readonly #firstSeqno: number;
  readonly #starts: number[];
  readonly #proposed = new Set<string>();

  constructor({ start }: LinkedRun<RsmTypes>, { configuration, members }: Membership) {
    const acceptors = [...members.keys()];
    this.#paxos = start({ Acceptors: new Set(acceptors), Quorums: majoritiesOf(acceptors), Values: String });
    this.#firstSeqno = firstBallotOf(configuration).seqno;
    this.#starts = acceptors.map(() => 0);
  }

  follow(transition: Step): void {
    const { before, step, after, sends } = transition;
    const me = isMember(after) ? indexOf(after) : -1;
    const { maxBal, votes, truncationPoint } = after.acceptor;
    if (truncationPoint > (this.#starts[me] ?? Infinity)) {
      this.#paxos.take('Truncate', me, truncationPoint);
      this.#starts[me] = truncationPoint;
    }
    const isVoting = step.tag === 'process' && step.packet.message.tag === '2a';
    for (const message of new Set(sends.map((packet) => packet.message))) this.#send(me, message, isVoting);
    const decided = decidedIn(transition);
    if (decided !== undefined) this.#paxos.take('Decide', after.executor.opsComplete, decided);
    if (me < 0 || (after.acceptor === before.acceptor && !isVoting)) return;
    const log = new Set(Array.from(votes, ([opn, vote]) => this.#proposal({ ...vote, opn })));
    this.#paxos.expect('Acceptor', [me], { maxBal: this.#number(maxBal), start: truncationPoint, log });
  }

  #send(me: number, message: RsmMessage, isVoting: boolean): void {
    if (message.tag === '1b') {
      const bal = this.#number(message.ballot);
      const votes = new Set(message.votes.map((vote) => this.#proposal(vote)));
      this.#paxos.take('Promise', me, bal);
      this.#paxos.expectIn('promises', [], { acc: me, bal, start: message.truncationPoint, votes });
    } else if (message.tag === '2a') {
      const proposal = this.#proposal(message);
      const key = JSON.stringify(proposal);
      if (!this.#proposed.has(key)) this.#paxos.take('Propose', proposal);
      this.#proposed.add(key);
    } else if (message.tag === '2b') {
      if (isVoting) this.#paxos.take('Vote', me, this.#proposal(message));
      else this.#paxos.expectIn('AcceptedBy', [me], this.#proposal(message));
    }
  }

  /** Maps ballots to integers, in order. Those of earlier configurations become negative, which the module refuses. */
  #number({ seqno, proposer }: Ballot): number {
    return (seqno - this.#firstSeqno) * replicasMax + proposer;
  }

  #proposal(entry: Entry): object {
    const digest = 'digest' in entry ? entry.digest : digestOf(entry.batch);
    return { bal: this.#number(entry.ballot), slot: entry.opn, val: hex(digest) };
  }
}

type Link = (transition: Step) => 'linked' | undefined;

const readActions: readonly Step['step']['tag'][] = ['beginRound', 'beginThriftyRound', 'answerReads', 'turnReadsAway'];
const readMessages: readonly RsmMessage['tag'][] = ['read', 'confirm', 'confirmed'];

/** No module describes the reads that bypass the log. */
const linkedUnlessRead: Link = ({ step }) => {
  const isRead =
    step.tag === 'process' ? readMessages.includes(step.packet.message.tag) : readActions.includes(step.tag);
  return isRead ? undefined : 'linked';
};

const linkMultiPaxos = (run: LinkedRun<RsmTypes>): Link => {
  const configurations = new Map<number, Consensus>();
  return (transition) => {
    const membership = membershipOf(transition.after);
    const consensus = configurations.get(membership.configuration) ?? new Consensus(run, membership);
    configurations.set(membership.configuration, consensus);
    consensus.follow(transition);
    return linkedUnlessRead(transition);
  };
};

const positionOf = (replica: Replica): { readonly config: number; readonly slot: number } => ({
  config: membershipOf(replica).configuration,
  slot: replica.executor.opsComplete,
});

const linkConfigurations = ({ hosts, start }: LinkedRun<RsmTypes>): Link => {
  const log = start({ Replicas: new Set(hosts), Values: String });
  const incarnations = new Map<string, number>();
  return (transition) => {
    const { host, before, step, after } = transition;
    const [from, to] = [positionOf(before), positionOf(after)];
    if (incarnations.get(host) !== before.life) log.take('Install', host, from.config, from.slot);
    incarnations.set(host, before.life);
    if (before.executor === after.executor) return linkedUnlessRead(transition);
    const { decided: batch } = before.executor;
    if (step.tag === 'execute' && batch !== null) log.take('Execute', host, hex(digestOf(batch.batch)), to.config);
    else if (to.slot > from.slot) log.take('Install', host, to.config, to.slot);
    const decided = decidedIn(transition);
    if (decided !== undefined) log.take('Decide', to.config, to.slot, decided);
    log.expect('Position', [host], to);
    return linkedUnlessRead(transition);
  };
};

const linkExecution = (run: LinkedRun<RsmTypes>): Link => {
  const link = new ExecutionLink(run);
  return (transition) => {
    link.follow(transition);
    return linkedUnlessRead(transition);
  };
};

const claims = { invariant: 'Inv', safety: 'Safety', refines: 'Refinement' };

/** Replicas agree on one log and execute each request at most once, and Paxos decides under a stable leader. */
export const proofs = [
  provedModule<RsmTypes>(new URL('MultiPaxos.tla', import.meta.url), { ...claims, link: linkMultiPaxos }),
  provedModule<RsmTypes>(new URL('Configurations.tla', import.meta.url), { ...claims, link: linkConfigurations }),
  provedModule<RsmTypes>(new URL('Execution.tla', import.meta.url), {
    invariant: 'Inv',
    refines: 'Refinement',
    link: linkExecution,
  }),
  provedModule<RsmTypes>(new URL('Replicated.tla', import.meta.url), {
    spec: 'FullSpec',
    invariant: 'FullInv',
    refines: 'Refinement',
  }),
  provedModule<RsmTypes>(new URL('LivePaxos.tla', import.meta.url), {
    spec: 'LiveSpec',
    invariant: 'LiveInv',
    liveness: 'Liveness',
  }),
];
