/**
 * The open operations of a library, and what it has learned from finished ones. Written from README.md, "The library".
 */
import { type EndPoint, successor } from '../../../src/host/index.js';
import { addressOf, ownerKeyOf, segmentSize } from '../shared/addresses.js';
import { type Call, keyOfCall, type Result, segmentOfCall } from '../shared/calls.js';
import { allocatedMax } from '../shared/configuration.js';
import { ballotsPerRound, decodeChain, roundMax, type WormMessage } from '../shared/messages.js';
import type { Context } from './context.js';
import { Watermarks } from './watermarks.js';

export interface Reply {
  readonly voted: number;
  readonly value: Uint8Array | null;
}

export interface HostOperation {
  readonly caller: EndPoint | null;
  readonly id: number;
  readonly call: Call;
  lookup: boolean;
  phase: 'query' | 'prepare' | 'accept' | 'backoff' | 'drop' | 'chain';
  ballot: number;
  value: Uint8Array | null;
  offered: boolean;
  readonly replies: (Reply | null)[];
  attempts: number;
  dueMs: number;
}

/** Whether the operation is past its lookup, and its call is `op`. */
export const isDoing = (operation: HostOperation, op: Call['op']): boolean =>
  !operation.lookup && operation.call.op === op;

/** The value of a write or an alloc that is past its lookup; otherwise `null`. */
export const proposalOf = ({ lookup, call }: HostOperation): Uint8Array | null => {
  if (call.op === 'alloc') return call.owner;
  return call.op === 'write' && !lookup ? call.value : null;
};

/** The ballot of a write whose token saves the capture; otherwise `undefined`. */
export const tokenBallotOf = ({ lookup, call }: HostOperation): number | undefined =>
  !lookup && call.op === 'write' && call.token !== null && call.token.free <= call.address
    ? call.token.ballot
    : undefined;

const requestFor = (nonce: number, operation: HostOperation, servers: number): WormMessage => {
  const { phase, call, ballot, value } = operation;
  const key = operation.lookup ? ownerKeyOf(segmentOfCall(call)) : keyOfCall(call);
  if (phase === 'accept') return { tag: 'accept', nonce, key, servers, ballot, value: value as Uint8Array };
  if (phase === 'drop') return { tag: 'drop', nonce, key, servers };
  if (phase === 'prepare')
    return { tag: isDoing(operation, 'captureSegment') ? 'prepareSegment' : 'prepare', nonce, key, servers, ballot };
  const watch = call.op === 'listen';
  if (phase === 'query') return { tag: 'query', nonce, key, servers, watch };
  return { tag: 'request', nonce, key, watch, value: proposalOf(operation), trimmed: call.op === 'trim' };
};

export class Operations {
  readonly open = new Map<number, HostOperation>();
  readonly trimmed = new Watermarks();
  allocated: number[] = [];
  incarnation = 0;
  nonce = 0;
  head = 0;
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Files the operation under a new nonce, and begins its first phase. */
  launch(operation: HostOperation): void {
    const { nonce } = this;
    this.nonce = successor(nonce);
    this.#context.io.touch('nonce');
    this.open.set(nonce, operation);
    const { op } = operation.call;
    const ballot = tokenBallotOf(operation);
    if (this.#context.usesChain && operation.caller !== null) {
      operation.offered = proposalOf(operation) !== null;
      this.enter(nonce, operation, 'chain');
    } else if (ballot !== undefined) {
      operation.ballot = ballot;
      operation.offered = true;
      this.enter(nonce, operation, 'accept', proposalOf(operation));
    } else if (op === 'trim') this.enter(nonce, operation, 'drop');
    else if (operation.lookup || op === 'read' || op === 'owner' || op === 'listen')
      this.enter(nonce, operation, 'query');
    else this.prepare(nonce, operation);
  }

  enter(nonce: number, operation: HostOperation, phase: HostOperation['phase'], value: Uint8Array | null = null): void {
    operation.phase = phase;
    operation.value = value;
    operation.replies.fill(null);
    this.#context.io.touch('operations', nonce);
    if (phase === 'chain')
      this.#context.sendToServer(this.head, requestFor(nonce, operation, operation.replies.length));
    else if (phase !== 'backoff') this.resend(nonce, operation);
  }

  resend(nonce: number, operation: HostOperation): void {
    this.#context.sendToServers(requestFor(nonce, operation, operation.replies.length));
  }

  prepare(nonce: number, operation: HostOperation): void {
    const firstRound = isDoing(operation, 'captureSegment') ? 1 : 2;
    const round = Math.max(firstRound, Math.floor(operation.ballot / ballotsPerRound) + 1);
    operation.ballot = Math.min(round, roundMax) * ballotsPerRound + (nonce % ballotsPerRound);
    this.enter(nonce, operation, 'prepare');
  }

  finishCapture(nonce: number, operation: HostOperation, ballot: number, free: number): void {
    const { call } = operation;
    const address = call.op === 'capture' ? call.address : addressOf(segmentOfCall(call), 0);
    const count = call.op === 'capture' ? 1 : segmentSize;
    const token = { address, count, free, ballot, holder: this.#context.me, incarnation: this.incarnation };
    this.finish(nonce, operation, { is: 'captured', token });
  }

  finish(nonce: number, operation: HostOperation, found: Result): void {
    const context = this.#context;
    this.open.delete(nonce);
    context.io.touch('operations', nonce);
    if (operation.caller === null) {
      if (found.is === 'written')
        context.sendToServers({ tag: 'heartbeat', chain: decodeChain(found.value), joins: false });
      return;
    }
    const segment = segmentOfCall(operation.call);
    let result = found;
    if (found.is === 'written') {
      this.#rememberAllocated(segment);
      if (operation.lookup) {
        operation.lookup = false;
        operation.ballot = 0;
        this.launch(operation);
        return;
      }
    } else if (found.is === 'trimmed') {
      if (this.trimmed.raise(segment)) context.io.touch('trimmed');
      if (operation.offered) result = { is: 'unknown' };
    } else if (found.is === 'empty' && operation.lookup) result = { is: 'refused', reason: 'unallocated' };
    context.io.send(operation.caller, { tag: 'registerReturn', id: operation.id, result });
  }

  #rememberAllocated(segment: number): void {
    if (this.allocated.includes(segment)) return;
    if (this.allocated.unshift(segment) > allocatedMax) this.allocated.pop();
    this.#context.io.touch('allocated');
  }
}
