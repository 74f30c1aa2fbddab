/**
 * Repeats what the log says on a reference service, which shares no bookkeeping with the engines. It finds the bugs of
 * the user's service, and effects that differ from what their requests do on the committed state.
 */
import { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import { equalValues, showValue } from '../../../refinement/values/index.js';
import { isRefusal, type Request } from '../../../services/api.js';
import { type Definition, type Executed, execute, versionsOf } from '../../../services/definition.js';
import { brokenEnsures } from '../../../services/ensures.js';
import { failure, fromJson, isFailure, jsonOf, refusal } from '../../../services/language.js';
import { replyToWriter, requestOf } from '../../../services/logged-request.js';
import { textOf } from '../../../services/machine.js';
import type { Readings } from '../../../services/readings.js';
import { type PendingTimer, ReferenceService } from '../../../services/reference.js';
import { asJudged, stepViolation } from '../../../services/step-claims.js';
import { violationUnder } from '../../../services/trial.js';
import type { Violation } from '../../../spec/check.js';
import { E } from '../../../spec/prelude.js';
import type { Contents } from '../../effects/contents.js';
import { fingerprintOf } from '../../effects/idempotent-call.js';
import { idOf, noReplies, replyUnder } from '../../effects/kept-replies.js';
import { ownRefusalMark } from '../../effects/own-refusals.js';
import { retentionOf } from '../../effects/room.js';
import { isStore } from '../../effects/store.js';
import { eventsTooEarly, timersPerTickMax } from '../../service/execution.js';
import { type Call, decodeOperation, refusalStarts, storeRefusalIn } from '../../shared/service-operations.js';
import { EventModel } from './event-model.js';

export type Logged = Pick<Contents, 'version' | 'state' | 'timers' | 'events' | 'keys'>;

/** The first call under each caller's idempotency key. */
export type FirstCalls = PersistentMap<
  string,
  { readonly request: string; readonly reply: unknown; readonly atMs: number }
>;

/** A call that has succeeded or refused. `timer` is the one that it has fired, if any. */
export interface ModelCall {
  readonly executed: Executed;
  readonly timer?: PendingTimer | undefined;
}

const versionIn = (latest: Definition, { version }: Logged): Definition =>
  versionsOf(latest).find((one) => one.version === version) as Definition;

/** The reply of one operation as its client gets it. The text of an exception or of the store's refusal is left out. */
const shownReply = (reply: unknown): string => {
  if (!isRefusal(reply)) return jsonOf(reply);
  // Only a leader marks a service's own refusals, and the reference does not.
  const error = reply.error.startsWith(ownRefusalMark) ? reply.error.slice(ownRefusalMark.length) : reply.error;
  return isFailure({ error }) ? 'an internal error' : (storeRefusalIn(error) ?? jsonOf({ ...reply, error }));
};

export const shownReplies = (replies: readonly Uint8Array[]): readonly string[] =>
  replies.map((reply) => shownReply(fromJson(textOf(reply))));

/** The replies to a read of `logged`. */
export const repliesToRead = (
  latest: Definition,
  logged: Logged,
  operations: readonly Uint8Array[],
  readings: Readings,
): readonly string[] =>
  operations.map((bytes) => {
    const call = decodeOperation(bytes);
    if (call.tag !== 'call') return shownReply(new EventModel(logged.events).reply(call));
    const { request: operation, caller } = call;
    const service = versionIn(latest, logged);
    const request = requestOf(service, operation);
    return readings.call(() => {
      if (E.isLeft(request)) return shownReply(refusal(request.left));
      const executed = execute(service, logged.state, request.right, { reloads: true, caller });
      if (brokenEnsures(service, logged.state, request.right, executed)) return 'an internal error';
      return shownReply(replyToWriter(service, textOf(operation), request.right.tag, executed.reply));
    });
  });

/** One entry of the log. Its methods throw an `ImpureStep` if equal readings give different results. */
export class ModelStep {
  readonly calls: ModelCall[] = [];
  readonly replies: string[] = [];
  /** The first bug of the user's service. */
  violation: Violation | undefined;
  firstCalls: FirstCalls = PersistentMap.empty();
  readonly #before: Logged;
  readonly #events: EventModel;
  readonly #latest: Definition;
  readonly #reference: ReferenceService;
  readonly #readings: Readings;
  /** The keys of the timers that have failed, and must stay pending. */
  readonly #failed: Set<string>;

  constructor(latest: Definition, before: Logged, readings: Readings) {
    this.#before = before;
    this.#events = new EventModel(before.events);
    this.#latest = latest;
    this.#readings = readings;
    this.#reference = new ReferenceService(versionIn(latest, before));
    this.#reference.state = before.state;
    this.#reference.timers = [...before.timers.queue.values()];
    this.#failed = new Set(before.timers.failed?.keys());
  }

  request(operations: readonly Uint8Array[]): this {
    for (const bytes of operations) {
      const plain = { tag: 'call', key: null, caller: null, request: bytes } as const;
      const operation = isStore(this.#before) ? decodeOperation(bytes) : plain;
      const reply = this.#readings.call(() =>
        operation.tag === 'call' ? this.#replyTo(operation) : this.#events.reply(operation),
      );
      this.replies.push(shownReply(reply));
    }
    return this;
  }

  /** Other code takes over. */
  adopt(): this {
    this.#events.declare(this.#reference.service.consumers);
    return this;
  }

  /** Fires the timers that are due. Before the switch to effects, a timer ends even if it fails. */
  timers(keepsFailed: boolean): this {
    const tried = new Set<PendingTimer>();
    while (tried.size < timersPerTickMax) {
      const timer = this.#reference.timers.find((one) => one.dueMs < this.#readings.nowMs && !tried.has(one));
      if (timer === undefined) break;
      tried.add(timer);
      const reply = this.#readings.call(() => this.#call(timer.request, null, timer));
      if (!isFailure(reply) && reply !== eventsTooEarly) continue;
      if (keepsFailed || reply === eventsTooEarly) this.#failed.add(timer.key);
      else this.#reference.timers = this.#reference.timers.filter((other) => other !== timer);
    }
    return this;
  }

  switchTo(version: number): this {
    const reference = this.#reference;
    const later = versionsOf(this.#latest).filter((one) => one.version > reference.service.version);
    this.#readings.call(() => {
      for (const next of later.filter((one) => one.version <= version)) {
        this.#events.declare(next.consumers, true);
        const executed = reference.switchTo(next, this.#readings.nowMs);
        this.#record({ executed });
        this.violation ??= violationUnder(this.#latest, next, executed, true);
      }
    });
    return this;
  }

  /** How `logged` differs from the result, if it does. The time of a failed timer's next attempt is left open. */
  differenceTo({ version, state, timers, events }: Logged): Readonly<Record<string, string>> | undefined {
    const comparable = (all: readonly PendingTimer[]): unknown => {
      const { failed = [], others } = Object.groupBy(all, ({ key }) => (this.#failed.has(key) ? 'failed' : 'others'));
      return { pending: others ?? [], failed: failed.map(({ key }) => key).sort() };
    };
    const reference = this.#reference;
    const ofEvents = this.#events.comparedTo(events);
    if (!equalValues(ofEvents.found, ofEvents.expected))
      return { expected: showValue(ofEvents.expected), found: showValue(ofEvents.found) };
    const found = { version, state, timers: comparable([...timers.queue.values()]) };
    const expected = {
      version: reference.service.version,
      state: reference.state,
      timers: comparable(reference.timers),
    };
    return equalValues(found, expected) ? undefined : { expected: showValue(expected), found: showValue(found) };
  }

  #replyTo({ key, caller, request: bytes }: Call): unknown {
    const { service } = this.#reference;
    const { nowMs } = this.#readings;
    const line = textOf(bytes);
    const id = JSON.stringify([caller, key]);
    const written = key === null ? '' : fingerprintOf(service, line);
    const first = this.firstCalls.get(id);
    if (key !== null && first !== undefined) {
      const isExpired = versionsOf(this.#latest).some((one) => nowMs - first.atMs > retentionOf(one).keysMs);
      const isForgotten = isExpired && replyUnder(this.#before.keys ?? noReplies, idOf(caller, key)) === undefined;
      if (!isForgotten) return first.request === written ? first.reply : refusal(refusalStarts.KeyReused);
    }
    const request = requestOf(service, bytes);
    if (E.isLeft(request)) return refusal(request.left);
    const { tag } = request.right;
    const reply = replyToWriter(service, line, tag, this.#call(request.right, caller));
    if (key !== null && !isFailure(reply) && service.requests.get(tag)?.isRead !== true)
      this.firstCalls = this.firstCalls.set(id, { request: written, reply, atMs: nowMs });
    return reply;
  }

  /** Returns the reply. A call that fails or breaks its `ensures` changes nothing, so its timer stays. */
  #call(request: Request, caller: string | null, timer?: PendingTimer): unknown {
    const reference = this.#reference;
    const { service, state, timers } = reference;
    const { nowMs } = this.#readings;
    const executed = timer === undefined ? reference.execute(request, nowMs, caller) : reference.fire(timer, nowMs);
    if (service === this.#latest) this.violation ??= stepViolation(service, state, request, executed);
    if (executed.state !== state || isFailure(executed.reply))
      this.violation ??= violationUnder(this.#latest, service, executed);
    const [before, judged] = asJudged(service, state, executed);
    const isEarly = executed.events !== undefined && !isStore(this.#before);
    if (!isEarly && !isFailure(executed.reply) && brokenEnsures(service, before, request, judged) === undefined) {
      this.#record({ executed, timer });
      return executed.reply;
    }
    reference.state = state;
    reference.timers = timers;
    return isEarly ? eventsTooEarly : failure(`${request.tag} has failed`);
  }

  #record(call: ModelCall): void {
    this.calls.push(call);
    this.#events.emit(call.executed.events);
    if (call.timer !== undefined) this.#failed.delete(call.timer.key);
    for (const { key } of call.executed.timerChanges ?? []) this.#failed.delete(key);
  }
}
