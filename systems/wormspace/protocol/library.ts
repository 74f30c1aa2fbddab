/** A library's calls: what it refuses, how it retries, and the chain's replies (README.md, "The library"). */
import { add, type EndPoint, libraryCaller, type Packet } from '../../../src/protocol/index.js';
import { type Call, type Refusal, type Result, segmentOfCall } from '../shared/calls.js';
import { spentSlots } from '../shared/configuration.js';
import { ballotsPerRound, type Message, type WormMessage } from '../shared/messages.js';
import { covers, type Token } from '../shared/tokens.js';
import {
  ballotAbove,
  captured,
  finish,
  open,
  prepare,
  requestOf,
  taskOf,
  withLibrary,
  withOperation,
} from './operations.js';
import {
  initialLibrary,
  type Library,
  type Node,
  type Operation,
  type Step,
  serverIndex,
  to,
  toServers,
} from './state.js';
import { isTrimmed } from './store.js';

/**
 * The library of a new process. Its nonces start at a random number, so late replies to an earlier one match nothing.
 */
export const bootedLibrary = (seed: number): Library => ({
  ...initialLibrary,
  incarnation: seed,
  nonce: (seed % 2 ** 20) * ballotsPerRound + seed,
});

const tokenRefusal = (s: Node, address: number, token: Token): Refusal | undefined => {
  if (token.incarnation !== null && token.incarnation !== s.library.incarnation) return 'tokenStale';
  if (!covers(token, address) || (token.holder !== null && token.holder !== s.me)) return 'tokenMismatch';
  const spent = s.library.spent.get(address % spentSlots);
  return spent?.address === address && spent.ballot === token.ballot ? 'tokenSpent' : undefined;
};

const refusalOf = (s: Node, call: Call): Refusal | undefined => {
  const { registerBytesMax, registerCallsMax } = s.constants.parameters;
  if (call.op === 'trim' || call.op === 'listen') return undefined;
  const bytes = call.op === 'write' ? call.value.length : call.op === 'alloc' ? call.owner.length : 0;
  if (bytes > registerBytesMax) return 'tooLarge';
  if (s.library.operations.size >= registerCallsMax) return 'busy';
  return call.op === 'write' && call.token !== null ? tokenRefusal(s, call.address, call.token) : undefined;
};

const immediateResult = (s: Node, call: Call): Result | undefined => {
  if (isTrimmed(s.library.trimmed, segmentOfCall(call))) return { is: 'trimmed' };
  const reason = refusalOf(s, call);
  return reason && { is: 'refused', reason };
};

/** A captured token shows that its segment is allocated. An unsafe token does not. */
const needsLookup = (s: Node, call: Call): boolean => {
  const needsSegment =
    call.op === 'write'
      ? call.token === null || call.token.ballot === 0
      : call.op === 'read' || call.op === 'capture' || call.op === 'captureSegment';
  return needsSegment && !s.library.allocated.includes(segmentOfCall(call));
};

/** Starts an operation that has passed the checks. */
export const begin = (s: Node, caller: EndPoint | null, id: number, call: Call, nowMs: number): Step => {
  const dueMs = add(nowMs, s.constants.parameters.registerResendMs);
  const { spent, retryAtMs } = s.library;
  const library = {
    ...s.library,
    retryAtMs: Math.min(retryAtMs ?? dueMs, dueMs),
    spent:
      call.op === 'write' && call.token !== null
        ? spent.set(call.address % spentSlots, { address: call.address, ballot: call.token.ballot })
        : spent,
  };
  return open(withLibrary(s, library), {
    caller,
    id,
    call,
    lookup: needsLookup(s, call),
    phase: 'backoff',
    ballot: 0,
    value: null,
    offered: false,
    replies: [],
    attempts: 1,
    dueMs,
  });
};

/** Takes a call from the layer above, or from the program that opened the library. */
export const start = (s: Node, { source, message }: Packet<Message<'registerCall'>>, nowMs: number) => {
  if (source !== s.me && source !== libraryCaller) return undefined;
  const { id, call } = message;
  const result = immediateResult(s, call);
  if (result === undefined) return begin(s, source, id, call, nowMs);
  return { state: s, sends: [to(s, source, { tag: 'registerReturn', id, result })] };
};

/** Ends an operation with the reply of the chain's tail. */
export const chainReplied = (before: Node, { source, message }: Packet<Message<'reply'>>): Step | undefined => {
  const { nonce, head, value, trimmed } = message;
  const operation = before.library.operations.get(nonce);
  if (serverIndex(before, source) < 0 || operation?.phase !== 'chain') return undefined;
  const s = head === before.library.head ? before : withLibrary(before, { ...before.library, head });
  const task = taskOf(operation);
  if (trimmed) return finish(s, nonce, operation, { is: 'trimmed' });
  if (task === 'captureSegment' || (task === 'capture' && value === null))
    return captured(s, nonce, operation, ballotAbove(0, nonce));
  return finish(s, nonce, operation, value === null ? { is: 'empty' } : { is: 'written', value });
};

const retryOne = (s: Node, nonce: number, earlier: Operation, nowMs: number): Step => {
  const { registerAttemptsMax, registerResendMs } = s.constants.parameters;
  const { call, phase, replies } = earlier;
  const neverFails = call.op === 'trim' || (call.op === 'listen' && call.patient);
  if (earlier.attempts >= registerAttemptsMax && !neverFails) return finish(s, nonce, earlier, { is: 'unknown' });
  const attempts = Math.min(earlier.attempts + 1, registerAttemptsMax);
  const operation = { ...earlier, attempts, dueMs: add(nowMs, registerResendMs * Math.min(attempts, 4)) };
  // A listener that has seen a vote completes it: the writer, or a server that holds the other votes, may have failed.
  const sawVote = phase === 'query' && call.op === 'listen' && replies.some((reply) => reply !== null);
  const request = requestOf(s, nonce, operation);
  if (request === undefined || sawVote) return prepare(s, nonce, operation);
  // The head may have changed, so a chain's request goes to every server too.
  return { state: withOperation(s, nonce, operation), sends: toServers(s, request) };
};

/** Retries or ends every operation that is due. */
export const retry = (s: Node, nowMs: number): Step => {
  let state = s;
  const sends: Packet<WormMessage>[] = [];
  for (const [nonce, operation] of s.library.operations) {
    if (operation.dueMs > nowMs) continue;
    const step = retryOne(state, nonce, operation, nowMs);
    state = step.state;
    sends.push(...step.sends);
  }
  const { library } = state;
  let dueMs = Infinity;
  for (const operation of library.operations.values()) dueMs = Math.min(dueMs, operation.dueMs);
  // Each retry scans all operations, so those that are due at nearly the same time share one.
  const soonestMs = add(nowMs, s.constants.parameters.registerResendMs >> 1);
  const retryAtMs = dueMs === Infinity ? null : Math.max(dueMs, soonestMs);
  return { state: withLibrary(state, { ...library, retryAtMs }), sends };
};
