/** Records client requests and replies, in a simulation or against a real cluster. */
import type { RecordedHistory } from './history.js';
import { type WrittenOperation, writeJsonHistory } from './json.js';
import type { Operation } from './model.js';
import type { Call, Result } from './value.js';

/** Identifies a call within its recorder. */
export type CallId = number & { readonly CallId: unique symbol };

interface Recorded<Op, Out> {
  readonly client: string;
  readonly op: Op;
  readonly call: number;
  returned: number | undefined;
  outcome: 'ok' | 'fail' | 'unknown';
  output: Out | undefined;
  effect: number | undefined;
  /** The latest time at which it can have taken effect, if known apart from its return. */
  effectBy: number | undefined;
  /** For an abandoned call: the time after which it cannot take effect, if the system guarantees that. */
  possibleUntil: number;
}

const earlier = (returned: number, effectBy: number | undefined): number => Math.min(returned, effectBy ?? returned);

/** A time just after `ns`. Adding 1 has no effect beyond 2^53, and nanoseconds since 1970 are far beyond that. */
const justAfter = (ns: number): number => ns + Math.max(1, Math.floor(Math.abs(ns) * Number.EPSILON));

/**
 * Collects calls and returns in the order in which they are reported. Report a call before sending the request, and a
 * return after receiving the reply. A call that never returns stays pending.
 */
export class HistoryRecorder<Op, Out> {
  readonly #nowNs: () => number;
  readonly #recorded: Recorded<Op, Out>[] = [];
  /** Calls in flight, by client. */
  readonly #open = new Map<string, CallId>();
  #lastNs = Number.NEGATIVE_INFINITY;

  /** `nowNs` returns nanoseconds from any origin. Events with equal readings keep their order. */
  constructor(nowNs: () => number) {
    this.#nowNs = nowNs;
  }

  /** Records a call. Throws if `client` already has a call in flight. */
  call(client: string, op: Op): CallId {
    if (this.#open.has(client)) throw new Error(`client ${client} already has a call in flight`);
    const id = this.#recorded.length as CallId;
    this.#open.set(client, id);
    this.#recorded.push({
      client,
      op,
      call: this.#tick(),
      returned: undefined,
      outcome: 'unknown',
      output: undefined,
      effect: undefined,
      effectBy: undefined,
      possibleUntil: Infinity,
    });
    return id;
  }

  /** Records a reply. A model gets `undefined` as `null`, because `undefined` stands for an unknown outcome there. */
  returned(id: CallId, output: Out): void {
    const recorded = this.#close(id);
    recorded.outcome = 'ok';
    recorded.output = (output ?? null) as Out;
  }

  /** It is certain that the operation did not happen, and never will. */
  failed(id: CallId): void {
    this.#close(id).outcome = 'fail';
  }

  /**
   * Records that the client gave up; the operation may still take effect. If the history is checked with `inTime`, it
   * must do so by `lastNs` or by now, whichever is later. Pass `Infinity` for no deadline.
   */
  gaveUp(id: CallId, lastNs = Number.NEGATIVE_INFINITY): void {
    const recorded = this.#close(id);
    recorded.possibleUntil = Math.max(recorded.returned as number, lastNs);
  }

  /** Records a guess of the operation's position in the linearization, replacing any earlier guess. */
  tookEffect(id: CallId, place: number): void {
    const recorded = this.#recorded[id];
    if (recorded !== undefined) recorded.effect = place;
  }

  /**
   * Records that the operation, if it ever returns, took effect no later than the last recorded event. Use this method
   * when another operation has returned that is guaranteed to execute after it. Repeated calls for an ID are ignored.
   */
  tookEffectByNow(id: CallId): void {
    const recorded = this.#recorded[id];
    if (recorded !== undefined) recorded.effectBy ??= this.#lastNs;
  }

  /** The history so far, for `checkLinearizability`. */
  operations(): readonly Operation<Op, Out>[] {
    return this.#recorded
      .filter((r) => r.outcome !== 'fail')
      .map(({ client, op, call, returned, outcome, output, effectBy }) => {
        if (outcome !== 'ok') return { client, op, call, answer: undefined };
        return { client, op, call, answer: { time: earlier(returned as number, effectBy), output: output as Out } };
      });
  }

  /** Every operation, for `jsonHistory`. */
  recorded(): readonly Readonly<Recorded<Op, Out>>[] {
    return this.#recorded;
  }

  #close(id: CallId): Recorded<Op, Out> {
    const recorded = this.#recorded[id];
    if (recorded === undefined || this.#open.get(recorded.client) !== id)
      throw new Error(`call ${id} is not in flight`);
    this.#open.delete(recorded.client);
    recorded.returned = this.#tick();
    return recorded;
  }

  /** Times must strictly increase: the checker treats equal times as concurrent, and would accept a stale read. */
  #tick(): number {
    const readingNs = Math.round(this.#nowNs());
    if (Number.isFinite(readingNs) && readingNs > this.#lastNs) this.#lastNs = readingNs;
    else this.#lastNs = Number.isFinite(this.#lastNs) ? justAfter(this.#lastNs) : 0;
    return this.#lastNs;
  }
}

const writtenOf = (recorder: HistoryRecorder<Call, Result>, inTime = false): readonly WrittenOperation[] =>
  recorder.recorded().map(({ client, op, call, returned, outcome, output, effect, effectBy, possibleUntil }) => ({
    client,
    call: op,
    calledAt: call,
    answer: outcome === 'ok' ? { time: earlier(returned as number, effectBy), result: output as Result } : undefined,
    line: undefined,
    returned,
    outcome,
    ...(effect === undefined ? {} : { effect }),
    ...(inTime && possibleUntil < Infinity ? { givenUp: possibleUntil } : {}),
  }));

/**
 * The recorded history, for `judgeByName`. With `inTime`, an abandoned call takes effect by its deadline or never. By
 * default, it may take effect at any later time.
 */
export const recordedHistory = (recorder: HistoryRecorder<Call, Result>, inTime = false): RecordedHistory => {
  const written = writtenOf(recorder, inTime);
  const operations = written.filter((o) => o.outcome !== 'fail');
  return { model: undefined, operations, failed: written.length - operations.length, absentReadsEmpty: false };
};

/** Serializes the history for `ironkeel lincheck`. Pass `limits` if the maximum value size is not the default. */
export const jsonHistory = (
  recorder: HistoryRecorder<Call, Result>,
  model: string,
  limits: Pick<RecordedHistory, 'valueBytesMax'> = {},
): string => writeJsonHistory(model, writtenOf(recorder), limits);
