/** The calls of a library: admission, retries and the chain's replies. Written from README.md, "The library". */
import { add, type EndPoint } from '../../../src/host/index.js';
import { type Call, type Refusal, segmentOfCall } from '../shared/calls.js';
import { spentSlots } from '../shared/configuration.js';
import { ballotsPerRound, type Message } from '../shared/messages.js';
import { covers } from '../shared/tokens.js';
import type { Context } from './context.js';
import { type HostOperation, isDoing, Operations } from './operations.js';

export class RegisterLibrary {
  readonly operations: Operations;
  readonly spent = new Map<number, { readonly address: number; readonly ballot: number }>();
  retryAtMs: number | null = null;
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
    this.operations = new Operations(context);
  }

  /** Forgets everything: the callers of an earlier process are gone. */
  boot(seed: number): void {
    const { operations } = this;
    operations.open.clear();
    operations.trimmed.segments = [];
    operations.allocated = [];
    operations.incarnation = seed;
    operations.nonce = seed + (seed & 0xf_ffff) * ballotsPerRound;
    operations.head = 0;
    this.spent.clear();
    this.retryAtMs = null;
    for (const name of ['operations', 'trimmed', 'allocated', 'incarnation', 'nonce', 'head', 'spent', 'retryAtMs'])
      this.#context.io.touch(name);
  }

  start(caller: EndPoint, { id, call }: Message<'registerCall'>): void {
    const { io } = this.#context;
    if (this.operations.trimmed.covers(segmentOfCall(call))) {
      io.send(caller, { tag: 'registerReturn', id, result: { is: 'trimmed' } });
      return;
    }
    const reason = this.#refusal(call);
    if (reason === undefined) this.begin(caller, id, call);
    else io.send(caller, { tag: 'registerReturn', id, result: { is: 'refused', reason } });
  }

  begin(caller: EndPoint | null, id: number, call: Call): void {
    const { io, nowMs, parameters, servers } = this.#context;
    const dueMs = add(nowMs, parameters.registerResendMs);
    if (this.retryAtMs === null || dueMs < this.retryAtMs) {
      this.retryAtMs = dueMs;
      io.touch('retryAtMs');
    }
    let lookup = call.op === 'write' || call.op === 'read' || call.op === 'capture' || call.op === 'captureSegment';
    if (call.op === 'write' && call.token !== null) {
      const { address, token } = call;
      this.spent.set(address % spentSlots, { address, ballot: token.ballot });
      io.touch('spent', address % spentSlots);
      lookup = token.ballot === 0;
    }
    this.operations.launch({
      caller,
      id,
      call,
      lookup: lookup && !this.operations.allocated.includes(segmentOfCall(call)),
      phase: 'backoff',
      ballot: 0,
      value: null,
      offered: false,
      replies: servers.map(() => null),
      attempts: 1,
      dueMs,
    });
  }

  /** Returns false if no operation waits for this reply. */
  chainReplied({ nonce, head, value, trimmed }: Message<'reply'>): boolean {
    const { operations } = this;
    const operation = operations.open.get(nonce);
    if (operation === undefined || operation.phase !== 'chain') return false;
    if (head !== operations.head) {
      operations.head = head;
      this.#context.io.touch('head');
    }
    if (trimmed) operations.finish(nonce, operation, { is: 'trimmed' });
    else if (isDoing(operation, 'captureSegment') || (value === null && isDoing(operation, 'capture')))
      operations.finishCapture(nonce, operation, ballotsPerRound + (nonce % ballotsPerRound), 0);
    else if (value === null) operations.finish(nonce, operation, { is: 'empty' });
    else operations.finish(nonce, operation, { is: 'written', value });
    return true;
  }

  retry(): void {
    const { io, nowMs, parameters } = this.#context;
    let earliestMs: number | null = null;
    for (const [nonce, operation] of this.operations.open) {
      if (operation.dueMs <= nowMs && !this.#attemptAgain(nonce, operation)) continue;
      if (earliestMs === null || operation.dueMs < earliestMs) earliestMs = operation.dueMs;
    }
    const soonestMs = add(nowMs, Math.floor(parameters.registerResendMs / 2));
    this.retryAtMs = earliestMs === null ? null : Math.max(earliestMs, soonestMs);
    io.touch('retryAtMs');
  }

  /** Returns false if the operation has ended instead. */
  #attemptAgain(nonce: number, operation: HostOperation): boolean {
    const { io, nowMs, parameters } = this.#context;
    const { call, phase } = operation;
    const mayFail = call.op === 'listen' ? !call.patient : call.op !== 'trim';
    if (mayFail && operation.attempts >= parameters.registerAttemptsMax) {
      this.operations.finish(nonce, operation, { is: 'unknown' });
      return false;
    }
    operation.attempts = Math.min(parameters.registerAttemptsMax, operation.attempts + 1);
    operation.dueMs = add(nowMs, Math.min(4, operation.attempts) * parameters.registerResendMs);
    io.touch('operations', nonce);
    const isHalfWritten = call.op === 'listen' && phase === 'query' && operation.replies.some(Boolean);
    if (phase === 'backoff' || isHalfWritten) this.operations.prepare(nonce, operation);
    else this.operations.resend(nonce, operation);
    return true;
  }

  #refusal(call: Call): Refusal | undefined {
    const { me, parameters } = this.#context;
    if (call.op === 'listen' || call.op === 'trim') return undefined;
    if (call.op === 'alloc' && call.owner.length > parameters.registerBytesMax) return 'tooLarge';
    if (call.op === 'write' && call.value.length > parameters.registerBytesMax) return 'tooLarge';
    if (this.operations.open.size >= parameters.registerCallsMax) return 'busy';
    if (call.op !== 'write' || call.token === null) return undefined;
    const { address, token } = call;
    if (token.incarnation !== null && token.incarnation !== this.operations.incarnation) return 'tokenStale';
    if ((token.holder ?? me) !== me || !covers(token, address)) return 'tokenMismatch';
    const last = this.spent.get(address % spentSlots);
    return last !== undefined && last.address === address && last.ballot === token.ballot ? 'tokenSpent' : undefined;
  }
}
