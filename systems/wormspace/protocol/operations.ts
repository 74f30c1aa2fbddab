/** How a library starts, sends and ends an operation, in either implementation (README.md, "The library"). */
import { type Packet, successor } from '../../../src/protocol/index.js';
import { addressOf, ownerKeyOf, segmentSize } from '../shared/addresses.js';
import { type Call, keyOfCall, type Result, segmentOfCall } from '../shared/calls.js';
import { allocatedMax, usesChain } from '../shared/configuration.js';
import { ballotsPerRound, decodeChain, roundMax, type WormMessage } from '../shared/messages.js';
import type { Token } from '../shared/tokens.js';
import { type Library, type Node, type Operation, type Step, to, toServer, toServers } from './state.js';
import { raised } from './store.js';

export const withLibrary = (s: Node, library: Library): Node => ({ ...s, library });

export const withOperation = (s: Node, nonce: number, operation: Operation): Node =>
  withLibrary(s, { ...s.library, operations: s.library.operations.set(nonce, operation) });

/** What the operation does at the moment: a lookup is a read of the segment's owner. */
export const taskOf = ({ lookup, call }: Operation): Call['op'] => (lookup ? 'owner' : call.op);

/** The value that the operation writes at the moment, if any. */
export const ownValueOf = ({ lookup, call }: Operation): Uint8Array | null =>
  lookup ? null : call.op === 'write' ? call.value : call.op === 'alloc' ? call.owner : null;

/** The token of a write that can skip the capture. */
export const usableTokenOf = (call: Call): Token | null =>
  call.op === 'write' && call.token !== null && call.address >= call.token.free ? call.token : null;

/** The message of the operation's phase; `undefined` while it backs off. */
export const requestOf = (s: Node, nonce: number, operation: Operation): WormMessage | undefined => {
  const servers = s.constants.roles.server.length;
  const { call, ballot } = operation;
  const key = operation.lookup ? ownerKeyOf(segmentOfCall(call)) : keyOfCall(call);
  const task = taskOf(operation);
  switch (operation.phase) {
    case 'query':
      return { tag: 'query', nonce, key, servers, watch: task === 'listen' };
    case 'prepare':
      return { tag: task === 'captureSegment' ? 'prepareSegment' : 'prepare', nonce, key, servers, ballot };
    case 'accept':
      return { tag: 'accept', nonce, key, servers, ballot, value: operation.value as Uint8Array };
    case 'drop':
      return { tag: 'drop', nonce, key, servers };
    case 'backoff':
      return undefined;
    case 'chain': {
      const value = ownValueOf(operation);
      return { tag: 'request', nonce, key, watch: task === 'listen', value, trimmed: task === 'trim' };
    }
  }
};

/** Begins a phase: forgets the replies, and sends its request to the head of the chain or to every acceptor. */
export const enter = (
  s: Node,
  nonce: number,
  operation: Operation,
  phase: Operation['phase'],
  ballot = operation.ballot,
  value: Uint8Array | null = null,
): Step => {
  const next = { ...operation, phase, ballot, value, replies: s.constants.roles.server.map(() => null) };
  const request = requestOf(s, nonce, next);
  const sends: Packet<WormMessage>[] =
    request === undefined ? [] : phase === 'chain' ? [toServer(s, s.library.head, request)] : toServers(s, request);
  return { state: withOperation(s, nonce, next), sends };
};

/** The operation's ballot in the round after that of `above`. */
export const ballotAbove = (above: number, nonce: number): number =>
  Math.min(Math.floor(above / ballotsPerRound) + 1, roundMax) * ballotsPerRound + (nonce % ballotsPerRound);

/** Begins phase 1 of Paxos. A single register starts in round 2, so that it outranks a segment's first capture. */
export const prepare = (s: Node, nonce: number, operation: Operation): Step => {
  const floor = taskOf(operation) === 'captureSegment' ? 0 : ballotsPerRound;
  return enter(s, nonce, operation, 'prepare', ballotAbove(Math.max(operation.ballot, floor), nonce));
};

/** Gives an operation a new nonce, and begins its first phase. */
export const open = (before: Node, operation: Operation): Step => {
  const { nonce } = before.library;
  const s = withLibrary(before, { ...before.library, nonce: successor(nonce) });
  const task = taskOf(operation);
  const value = ownValueOf(operation);
  if (usesChain(s.constants) && operation.caller !== null)
    return enter(s, nonce, { ...operation, offered: value !== null }, 'chain');
  if (task === 'owner' || task === 'read' || task === 'listen') return enter(s, nonce, operation, 'query');
  if (task === 'trim') return enter(s, nonce, operation, 'drop');
  const token = usableTokenOf(operation.call);
  if (token === null) return prepare(s, nonce, operation);
  return enter(s, nonce, { ...operation, offered: true }, 'accept', token.ballot, value);
};

const learned = (library: Library, operation: Operation, result: Result): Library => {
  const segment = segmentOfCall(operation.call);
  if (result.is === 'trimmed') return { ...library, trimmed: raised(library.trimmed, segment) };
  if (result.is !== 'written' || library.allocated.includes(segment)) return library;
  return { ...library, allocated: [segment, ...library.allocated].slice(0, allocatedMax) };
};

const resultFor = ({ lookup, offered }: Operation, result: Result): Result => {
  if (lookup && result.is === 'empty') return { is: 'refused', reason: 'unallocated' };
  // The value may have landed, and have been read, before the trim. `trimmed` would claim that it had no effect.
  return offered && result.is === 'trimmed' ? { is: 'unknown' } : result;
};

/** Ends an operation with what it found in its register. A lookup that finds an owner goes on to the call itself. */
export const finish = (s: Node, nonce: number, operation: Operation, result: Result): Step => {
  const { caller, id } = operation;
  const library = { ...s.library, operations: s.library.operations.delete(nonce) };
  if (caller === null) {
    const chain = result.is === 'written' ? decodeChain(result.value) : undefined;
    return {
      state: withLibrary(s, library),
      sends: chain ? toServers(s, { tag: 'heartbeat', chain, joins: false }) : [],
    };
  }
  const state = withLibrary(s, learned(library, operation, result));
  if (operation.lookup && result.is === 'written') return open(state, { ...operation, lookup: false, ballot: 0 });
  return { state, sends: [to(s, caller, { tag: 'registerReturn', id, result: resultFor(operation, result) })] };
};

/** Ends a capture. Its token covers the call's address or its whole segment, and saves a round trip from `free` on. */
export const captured = (s: Node, nonce: number, operation: Operation, ballot: number, free = 0): Step => {
  const { call } = operation;
  const [address, count] = 'address' in call ? [call.address, 1] : [addressOf(call.segment, 0), segmentSize];
  const token = { address, count, free, ballot, holder: s.me, incarnation: s.library.incarnation };
  return finish(s, nonce, operation, { is: 'captured', token });
};
