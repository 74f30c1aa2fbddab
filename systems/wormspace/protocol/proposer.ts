/** A library as a Paxos proposer and learner (README.md, "Paxos"). */
import { equalBytes, type Packet } from '../../../src/protocol/index.js';
import { quorumOf } from '../shared/configuration.js';
import type { Message } from '../shared/messages.js';
import { captured, enter, finish, ownValueOf, prepare, taskOf, usableTokenOf, withOperation } from './operations.js';
import { type Node, type Operation, type Step, serverIndex, silently, type Vote } from './state.js';

type Cast = Vote & { readonly value: Uint8Array };

const blank: Vote = { voted: 0, value: null };

const isCast = (vote: Vote | null): vote is Cast => vote !== null && vote.value !== null;

const supportOf = (vote: Cast, votes: readonly Cast[]): number =>
  votes.filter(({ voted, value }) => voted === vote.voted && equalBytes(value, vote.value)).length;

/**
 * The value that a proposer must write back: that of the highest ballot. If a token was used twice, that ballot has
 * several values, and `undefined` means that the missing replies could complete more than one of them.
 */
const valueToRecover = (s: Node, { replies }: Operation, votes: readonly Cast[]): Uint8Array | undefined => {
  const highest = Math.max(...votes.map(({ voted }) => voted));
  const latest = votes.filter(({ voted }) => voted === highest);
  const missing = replies.filter((reply) => reply === null).length;
  const possible = latest.filter((vote) => supportOf(vote, votes) + missing >= quorumOf(s.constants));
  const { value } = (possible[0] ?? latest[0]) as Cast;
  return possible.every((other) => equalBytes(other.value, value)) ? value : undefined;
};

/** A quorum has promised, and none of it has voted. */
const afterEmptyPromises = (s: Node, nonce: number, operation: Operation): Step => {
  const value = ownValueOf(operation);
  if (value !== null) return enter(s, nonce, { ...operation, offered: true }, 'accept', operation.ballot, value);
  const task = taskOf(operation);
  if (task === 'capture') return captured(s, nonce, operation, operation.ballot);
  return task === 'listen' ? enter(s, nonce, operation, 'query') : finish(s, nonce, operation, { is: 'empty' });
};

/** A quorum has replied to a query or a prepare. */
const afterVotes = (s: Node, nonce: number, operation: Operation): Step => {
  const votes = operation.replies.filter(isCast);
  const chosen = votes.find((vote) => supportOf(vote, votes) >= quorumOf(s.constants));
  if (chosen !== undefined) return finish(s, nonce, operation, { is: 'written', value: chosen.value });
  if (operation.phase === 'query') {
    if (taskOf(operation) === 'listen') return silently(withOperation(s, nonce, operation));
    if (votes.length === 0) return finish(s, nonce, operation, { is: 'empty' });
    // A half-written value may be chosen already, or may still lose. Neither answer is safe before a write-back.
    return prepare(s, nonce, operation);
  }
  if (votes.length === 0) return afterEmptyPromises(s, nonce, operation);
  const value = valueToRecover(s, operation, votes);
  if (value === undefined) return silently(withOperation(s, nonce, operation));
  return enter(s, nonce, operation, 'accept', operation.ballot, value);
};

const afterQuorum = (s: Node, nonce: number, operation: Operation): Step => {
  if (operation.phase === 'drop') return finish(s, nonce, operation, { is: 'trimmed' });
  if (operation.phase === 'accept')
    return finish(s, nonce, operation, { is: 'written', value: operation.value as Uint8Array });
  if (taskOf(operation) !== 'captureSegment') return afterVotes(s, nonce, operation);
  const free = Math.max(...operation.replies.map((reply) => reply?.voted ?? 0));
  return captured(s, nonce, operation, operation.ballot, free);
};

type Reply = Message<'report' | 'promise' | 'promiseSegment' | 'accepted' | 'gone'>;

/** What `reply` contributes to the operation's phase; `undefined` if it belongs to another phase or ballot. */
const voteIn = (reply: Reply, operation: Operation): Vote | undefined => {
  const { phase, ballot } = operation;
  switch (reply.tag) {
    case 'report':
      return phase === 'query' ? { voted: reply.voted, value: reply.value } : undefined;
    case 'promise':
      return phase === 'prepare' && reply.ballot === ballot ? { voted: reply.voted, value: reply.value } : undefined;
    case 'promiseSegment':
      return phase === 'prepare' && reply.ballot === ballot ? { voted: reply.free, value: null } : undefined;
    case 'accepted':
      return phase === 'accept' && reply.ballot === ballot ? blank : undefined;
    case 'gone':
      return phase === 'drop' ? blank : undefined;
  }
};

/** A listener follows a server's votes as they rise. Any other phase takes one reply from each server. */
const isNews = (operation: Operation, earlier: Vote | null, vote: Vote): boolean =>
  operation.phase === 'query' && taskOf(operation) === 'listen'
    ? isCast(vote) && (earlier === null || vote.voted > earlier.voted)
    : earlier === null;

/** Counts a server's reply, and ends the phase if a quorum has replied. */
export const count = (s: Node, { source, message }: Packet<Reply>): Step | undefined => {
  const from = serverIndex(s, source);
  const operation = s.library.operations.get(message.nonce);
  const vote = operation && voteIn(message, operation);
  if (from < 0 || operation === undefined || vote === undefined) return undefined;
  if (!isNews(operation, operation.replies[from] ?? null, vote)) return undefined;
  const next = { ...operation, replies: operation.replies.with(from, vote) };
  const isQuorum = next.replies.filter((reply) => reply !== null).length >= quorumOf(s.constants);
  return isQuorum ? afterQuorum(s, message.nonce, next) : silently(withOperation(s, message.nonce, next));
};

/** A server has trimmed the register. Until a quorum has, another call could still find its value. */
export const spreadTrim = (s: Node, { source, message: { nonce } }: Packet<Message<'gone'>>): Step | undefined => {
  const operation = s.library.operations.get(nonce);
  if (serverIndex(s, source) < 0 || operation === undefined) return undefined;
  return operation.phase === 'drop' || operation.phase === 'chain' ? undefined : enter(s, nonce, operation, 'drop');
};

/** A server has refused the operation's ballot. */
export const preempted = (s: Node, { source, message }: Packet<Message<'nack'>>): Step | undefined => {
  const { nonce, ballot, promised } = message;
  const operation = s.library.operations.get(nonce);
  if (serverIndex(s, source) < 0 || operation === undefined || operation.ballot !== ballot) return undefined;
  if (operation.phase !== 'prepare' && operation.phase !== 'accept') return undefined;
  if (!operation.lookup && usableTokenOf(operation.call) !== null)
    return finish(s, nonce, operation, { is: 'unknown' });
  // The first refusal usually comes from an old promise. After that, waiting lets a competing proposer finish.
  if (operation.phase === 'prepare' && operation.attempts === 1)
    return prepare(s, nonce, { ...operation, ballot: promised, attempts: 2 });
  return enter(s, nonce, operation, 'backoff', promised);
};
