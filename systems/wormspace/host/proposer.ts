/** The Paxos proposer and learner of a library, written from README.md, "Paxos". */
import { equalBytes } from '../../../src/host/index.js';
import type { Message } from '../shared/messages.js';
import type { Context } from './context.js';
import { type HostOperation, isDoing, type Operations, proposalOf, type Reply, tokenBallotOf } from './operations.js';

const acknowledged: Reply = { voted: 0, value: null };

const countReplies = ({ replies }: HostOperation): number => {
  let count = 0;
  for (const reply of replies) if (reply !== null) count++;
  return count;
};

const countVotes = ({ replies }: HostOperation, voted: number, value: Uint8Array): number => {
  let count = 0;
  for (const reply of replies) if (reply?.value && reply.voted === voted && equalBytes(reply.value, value)) count++;
  return count;
};

type AcceptorReply = Message<'report' | 'promise' | 'promiseSegment' | 'accepted' | 'gone' | 'nack'>;

export class Proposer {
  readonly #context: Context;
  readonly #operations: Operations;

  constructor(context: Context, operations: Operations) {
    this.#context = context;
    this.#operations = operations;
  }

  /** Handles a reply of the server with index `from`, and returns the name of the action. */
  handle(from: number, message: AcceptorReply): string {
    const { nonce } = message;
    const operation = this.#operations.open.get(nonce);
    if (operation === undefined || operation.phase === 'chain') return 'ignore';
    const { phase } = operation;
    if (message.tag === 'gone') {
      if (phase === 'drop') return this.#count(nonce, operation, from, acknowledged);
      this.#operations.enter(nonce, operation, 'drop');
      return 'spreadTrim';
    }
    if (message.tag === 'report')
      return phase === 'query'
        ? this.#count(nonce, operation, from, { voted: message.voted, value: message.value })
        : 'ignore';
    if (message.ballot !== operation.ballot) return 'ignore';
    if (message.tag === 'nack') return this.#preempted(nonce, operation, message.promised);
    if (phase !== (message.tag === 'accepted' ? 'accept' : 'prepare')) return 'ignore';
    if (message.tag === 'accepted') return this.#count(nonce, operation, from, acknowledged);
    const reply =
      message.tag === 'promise' ? { voted: message.voted, value: message.value } : { voted: message.free, value: null };
    return this.#count(nonce, operation, from, reply);
  }

  #preempted(nonce: number, operation: HostOperation, promised: number): string {
    const { phase } = operation;
    if (phase !== 'prepare' && phase !== 'accept') return 'ignore';
    operation.ballot = promised;
    if (tokenBallotOf(operation) !== undefined) this.#operations.finish(nonce, operation, { is: 'unknown' });
    else if (phase === 'accept' || operation.attempts > 1) this.#operations.enter(nonce, operation, 'backoff');
    else {
      operation.attempts++;
      this.#operations.prepare(nonce, operation);
    }
    return 'preempted';
  }

  #count(nonce: number, operation: HostOperation, from: number, reply: Reply): string {
    const earlier = operation.replies[from];
    if (operation.phase === 'query' && operation.call.op === 'listen') {
      if (reply.value === null || (earlier && earlier.voted >= reply.voted)) return 'ignore';
    } else if (earlier) return 'ignore';
    operation.replies[from] = reply;
    this.#context.io.touch('operations', nonce);
    if (countReplies(operation) >= this.#context.quorum) this.#conclude(nonce, operation);
    return 'count';
  }

  #conclude(nonce: number, operation: HostOperation): void {
    const operations = this.#operations;
    if (operation.phase === 'accept')
      operations.finish(nonce, operation, { is: 'written', value: operation.value as Uint8Array });
    else if (operation.phase === 'drop') operations.finish(nonce, operation, { is: 'trimmed' });
    else if (isDoing(operation, 'captureSegment')) {
      let free = 0;
      for (const reply of operation.replies) if (reply !== null && reply.voted > free) free = reply.voted;
      operations.finishCapture(nonce, operation, operation.ballot, free);
    } else this.#weighVotes(nonce, operation);
  }

  #weighVotes(nonce: number, operation: HostOperation): void {
    const operations = this.#operations;
    let highest = -1;
    for (const reply of operation.replies) {
      if (!reply?.value) continue;
      if (countVotes(operation, reply.voted, reply.value) >= this.#context.quorum) {
        operations.finish(nonce, operation, { is: 'written', value: reply.value });
        return;
      }
      highest = Math.max(highest, reply.voted);
    }
    if (highest < 0) this.#foundEmpty(nonce, operation);
    else if (operation.phase === 'prepare') this.#writeBack(nonce, operation, highest);
    else if (operation.call.op !== 'listen') operations.prepare(nonce, operation);
  }

  #foundEmpty(nonce: number, operation: HostOperation): void {
    const operations = this.#operations;
    const proposal = proposalOf(operation);
    if (proposal !== null) {
      operation.offered = true;
      operations.enter(nonce, operation, 'accept', proposal);
    } else if (isDoing(operation, 'capture')) operations.finishCapture(nonce, operation, operation.ballot, 0);
    else if (operation.call.op === 'listen') operations.enter(nonce, operation, 'query');
    else operations.finish(nonce, operation, { is: 'empty' });
  }

  #writeBack(nonce: number, operation: HostOperation, highest: number): void {
    const needed = this.#context.quorum - (operation.replies.length - countReplies(operation));
    let first: Uint8Array | undefined;
    let candidate: Uint8Array | undefined;
    for (const reply of operation.replies) {
      if (!reply?.value || reply.voted !== highest) continue;
      first ??= reply.value;
      if (countVotes(operation, highest, reply.value) < needed) continue;
      // Either of two values could be chosen, so only another reply can decide.
      if (candidate !== undefined && !equalBytes(candidate, reply.value)) return;
      candidate = reply.value;
    }
    this.#operations.enter(nonce, operation, 'accept', candidate ?? first);
  }
}
