/** The bounded model's learner. One model step combines the delivery of votes, the decision and the execution. */
import type { EndPoint } from '../../../../../src/spec/endpoint.js';
import { quorumSize } from '../../../protocol/protocol.js';
import type { BoundedState } from './claims.js';
import type { LearnerRole, Role, RsmPacket } from './roles.js';
import type { Sent, SentPool } from './sent.js';

/** The learner's steps, memoized. */
export class Learning {
  readonly #replicas: readonly EndPoint[];
  readonly #operations: number;
  readonly #learner: Role<LearnerRole>;
  readonly #sets: SentPool;
  readonly #known = new Map<LearnerRole, Map<Sent['packets'], readonly LearnerRole[]>>();

  constructor(replicas: readonly EndPoint[], operations: number, learner: Role<LearnerRole>, sets: SentPool) {
    this.#replicas = replicas;
    this.#operations = operations;
    this.#learner = learner;
    this.#sets = sets;
  }

  from(state: BoundedState, sent: Sent, emit: (action: string, next: BoundedState) => void): void {
    const { opsComplete } = state.learner.executor;
    const votes = this.#sets.tagged(sent, '2b');
    if (opsComplete === this.#operations || votes.length === 0) return;
    for (const role of this.#outcomesOf(this.#learner.pool.of(state.learner).value, sent)) {
      const { seqno, proposer } = role.learner.maxBal;
      emit(`learn(operation ${opsComplete}, ballot ${seqno}.${proposer})`, { ...state, learner: role });
    }
  }

  #outcomesOf(learner: LearnerRole, sent: Sent): readonly LearnerRole[] {
    let known = this.#known.get(learner);
    if (known === undefined) {
      known = new Map();
      this.#known.set(learner, known);
    }
    // Equal lists of votes and proposals are the same array, so it can serve as the cache key.
    const basis = this.#sets.tagged(sent, 'learn');
    const old = known.get(basis);
    if (old !== undefined) return old;
    const outcomes = this.#outcomes(learner, this.#sets.tagged(sent, '2b'), this.#sets.tagged(sent, '2a'));
    known.set(basis, outcomes);
    return outcomes;
  }

  /**
   * The states in which the learner has executed its next operation, after receiving the batch and up to a quorum of
   * votes.
   */
  #outcomes(
    learner: LearnerRole,
    votes: readonly RsmPacket[],
    proposals: readonly RsmPacket[],
  ): readonly LearnerRole[] {
    const opn = learner.executor.opsComplete;
    const outcomes = new Set<LearnerRole>();
    let reached: ReadonlySet<LearnerRole> = new Set([learner]);
    const relevant = votes.filter(({ message }) => message.tag === '2b' && message.opn === opn);
    for (let delivered = 0; delivered < quorumSize(this.#replicas.length); delivered++) {
      const next = new Set<LearnerRole>();
      for (const role of reached) for (const vote of relevant) next.add(this.#learner.consume(role, vote).role);
      for (const role of next) for (const proposal of proposals) this.#execute(role, proposal, opn, outcomes);
      reached = next;
    }
    return [...outcomes];
  }

  /** Supplies the proposal's batch as a voter would, then decides and executes if possible. */
  #execute(role: LearnerRole, proposal: RsmPacket, opn: number, outcomes: Set<LearnerRole>): void {
    const { message } = proposal;
    if (message.tag !== '2a' || message.opn !== opn) return;
    const taken = this.#learner.take(role, `execute ${this.#sets.numberOf(proposal)}`, () => {
      const { ballot, batch } = message;
      const [source, target] = [this.#replicas[0], this.#replicas.at(-1)] as [EndPoint, EndPoint];
      const packet: RsmPacket = { source, target, message: { tag: 'batchSupply', ballot, opn, batch } };
      return [{ tag: 'process', packet, timeMs: 0 }, { tag: 'decide' }, { tag: 'execute' }];
    });
    if (taken !== undefined) outcomes.add(taken.role);
  }
}
