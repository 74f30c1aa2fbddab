/**
 * Checks the replies that clients get from the gateways. Each must be the model's reply in a state that was current
 * during the call, and each write must have been executed as often as its reply says.
 */
import type { LocalService } from '../../client/local-service.js';
import { codes } from '../api/errors.js';
import { asBuffer } from '../api/protobuf.js';
import { clockReading, commandKinds, commandReply } from '../store/commands.js';
import { endWithGrace } from '../store/outages.js';
import { type EtcdState, initialState } from '../store/state.js';
import { type CallKind, type Expected, expectedOf, isExpected, mismatchOf, type Reply } from './model/calls.js';
import { emptyModel, type Model } from './model/space.js';

/** A call as the checker needs it. A `stale` read may see any earlier state. */
export interface CheckedCall {
  readonly kind: CallKind;
  readonly request: Uint8Array;
  readonly access: 'write' | 'read' | 'stale';
}

interface Answered extends CheckedCall {
  readonly reply: Reply;
  /** The sequence numbers of the first and last state that the call may have seen. */
  readonly first: number;
  readonly last: number;
  /** The readings of the application's clock during the call. */
  readonly timesMs: readonly number[];
}

interface Committed {
  readonly model: Model;
  readonly state: EtcdState;
  /** The command that led to this state. */
  readonly command: string | undefined;
}

type Fail = (rule: string, evidence: Record<string, unknown>) => void;

/** Larger requests differ in their first bytes too. */
const nameOf = (kind: string | undefined, request: Uint8Array): string =>
  `${kind} ${asBuffer(request).toString('hex', 0, 8000)}`;

const endOfLease = (state: EtcdState, id: string): number => {
  const lease = state.leases.get(id);
  return lease === undefined ? 0 : endWithGrace(state, lease);
};

/** The calls of one run. */
export class CallChecker {
  readonly #fail: Fail;
  /** Indexed by sequence number. */
  readonly #states: Committed[] = [{ model: emptyModel, state: initialState, command: undefined }];
  /** A reply can arrive before any replica has made its state durable. It waits here until one has. */
  readonly #unchecked: Answered[] = [];
  readonly #timesMs: number[] = [];
  /** By command: how often the gateways sent it, less how often it changed the store. */
  readonly #balances = new Map<string, number>();
  #acknowledged = 0;
  #compared = 0;

  constructor(fail: Fail) {
    this.#fail = fail;
  }

  get counts(): Readonly<Record<string, number>> {
    return this.#compared > 0 ? { "reply compared with etcd's model": this.#compared } : {};
  }

  /** Wraps the gateways' session, to learn which states the cluster has acknowledged. */
  observing(request: LocalService['request']): LocalService['request'] {
    return (command, reads, done) => {
      const kind = commandKinds[command[0] ?? -1];
      const name = nameOf(kind, command.subarray(1));
      this.#adjust(name, 1);
      request(command, reads, (outcome) => {
        if (typeof outcome !== 'string') {
          const { sequence, body } = commandReply.decode(outcome);
          this.#acknowledged = Math.max(this.#acknowledged, sequence);
          if (kind === 'clock') this.#timesMs.push(clockReading.decode(body).timeMs);
        } else if (outcome !== 'unavailable') this.#adjust(name, -1);
        done(outcome);
      });
    };
  }

  /** Adds the next state. */
  committed(model: Model, state: EtcdState, command: Uint8Array | undefined): void {
    const name = command && nameOf(commandKinds[command[0] ?? -1], command.subarray(1));
    this.#states.push({ model, state, command: name });
    if (name !== undefined && this.#balances.has(name)) this.#adjust(name, -1);
    this.#checkWaiting();
  }

  /** Starts a call. The result takes its reply. */
  begin(call: CheckedCall): (reply: Reply) => void {
    const [first, readings] = [call.access === 'stale' ? 0 : this.#acknowledged, this.#timesMs.length];
    return (reply) => {
      if (reply.code === codes.unavailable) return;
      const last = Math.max(this.#acknowledged, this.#states.length - 1);
      const timesMs = call.kind === 'timeToLive' ? this.#timesMs.slice(readings) : [0];
      this.#unchecked.push({ ...call, reply, first, last, timesMs });
      this.#checkWaiting();
    };
  }

  #adjust(command: string, by: number): void {
    const balance = (this.#balances.get(command) ?? 0) + by;
    this.#balances.set(command, balance);
    if (balance < 0) this.#fail('a command is executed at most once, and never after it was refused', { command });
  }

  #checkWaiting(): void {
    while (this.#unchecked[0] !== undefined && this.#unchecked[0].last < this.#states.length)
      this.#check(this.#unchecked.shift() as Answered);
  }

  #check({ kind, request, access, reply, first, last, timesMs }: Answered): void {
    this.#compared++;
    const executed = access === 'write' && reply.code === 0 ? nameOf(kind, request) : undefined;
    let expected: Expected | undefined;
    for (let sequence = last; sequence >= first; sequence--) {
      const { model, state } = this.#states[sequence] as Committed;
      if (executed !== undefined && this.#states[sequence + 1]?.command !== executed) continue;
      if (executed === undefined && reply.code === 0 && model.spec.revision !== reply.revision) continue;
      for (const timeMs of timesMs) {
        expected = expectedOf(model, kind, request, (id) => endOfLease(state, id) - timeMs);
        if (isExpected(kind, reply, expected)) return;
      }
    }
    const rule = expected
      ? "a call has the reply of etcd's model"
      : 'a call takes effect between its start and its reply';
    expected ??= expectedOf((this.#states[first] as Committed).model, kind, request);
    this.#fail(rule, mismatchOf(kind, request, reply, expected));
  }
}
