/** Runs a service's code on given contents, under the node's limits and the memory quota. It changes nothing itself. */
import { anySender, type SenderIdentity } from '../../network/sender-identity.js';
import { Rehearsals } from '../../node/rehearsals.js';
import { asOneRequest } from '../../platform/signals.js';
import { asReloaded, reloadedCopy } from '../../protocol/purity/reloaded.js';
import { runsDiffer } from '../../protocol/purity/runs-differ.js';
import { bytesOfValue } from '../../protocol/values/footprint.js';
import {
  type AbortCause,
  type AbortedCall,
  abortClause,
  type CallLimiter,
  type UserCall,
} from '../../refinement/call-limiter.js';
import { misfitWords, type NodeBuild } from '../../refinement/service-control.js';
import type { Request } from '../../services/api.js';
import { abortFailure, type Definition, type Executed, versionsOf } from '../../services/definition.js';
import { invariantMistake } from '../../services/edit-check.js';
import { type Applied, evaluate, evaluateMigration, type Limited } from '../../services/evaluation.js';
import { reportFailure, reportResult } from '../../services/failures.js';
import { failure, isFailure, jsonOf, refusal } from '../../services/language.js';
import { replyToWriter, requestOf } from '../../services/logged-request.js';
import { bytesOf, textOf } from '../../services/machine.js';
import { E } from '../../spec/prelude.js';
import { withTimers } from '../service/quota.js';
import { changedTimers, firstTimer, type Timer, withFailed, withFailedDue } from '../service/timers.js';
import { requestDigest } from '../shared/requests.js';
import { callerOf, decodeOperation, readsEvents } from '../shared/service-operations.js';
import { CallBudget } from './call-budget.js';
import type { Contents, Draft } from './contents.js';
import { noEvents, withConsumers } from './event-log.js';
import { afterEventOperation } from './event-operations.js';
import { type Answer, once } from './idempotent-call.js';
import { activeIn, codeAfter, editMistake, timersMistake } from './logged-code.js';
import { ownRefusalMarker } from './own-refusals.js';
import { afterCall, isSweepDue, quotaRefusal, retentionOf, swept, withLog } from './room.js';

/** The draft after a call; `undefined` if the quota refuses it. */
type Apply = (executed: Executed) => Draft | undefined;

export type Called = Applied<Draft | undefined> & { readonly cause?: AbortCause };

/** A call that has ended a process. */
export interface Crash {
  readonly key: string;
  readonly name: string;
  readonly cause: AbortCause;
}

/** Tells other nodes about a call that may take long. */
interface CallAnnouncer {
  during<A>(name: string, work: () => A): A;
  /** Ends a `during` that an abort has cut short. */
  endCall(): void;
}

/** The operations of a request that have run: their replies, the size of those, and the draft after the last. */
export interface Progress {
  readonly replies: Uint8Array[];
  replyBytes: number;
  draft: Draft | undefined;
}

/** The delay of a timer for which the quota, or the budget of its name, has no room. */
const postponedMs = { quota: 1000, budget: 5000 } as const;

/** A migration visits the whole state, so it gets a request's time once more for each so many bytes. */
const bytesPerLimit = 8 * 2 ** 20;

const trialShare = 0.1;

/** The reply to a call that did not run. */
const suspendedFailure = (tag: string, cause: AbortCause): unknown =>
  failure(`${tag} was not run, because too many recent calls were aborted: ${abortClause(tag, cause)}`);

export class ServiceRunner {
  readonly latest: Definition;
  readonly #build: NodeBuild;
  readonly #limiter: CallLimiter | undefined;
  readonly #clock: () => number;
  readonly #budget: CallBudget;
  /** Keeps a call that has ended a process from running again for a while. */
  readonly #crashes: Rehearsals | undefined;
  #callStartMs = 0;
  /** The call that has cut `each` short, until its operation is handled again. */
  #aborted: AbortedCall | undefined;
  #announcer: CallAnnouncer = { during: (_, work) => work(), endCall: () => undefined };

  constructor(latest: Definition, build: NodeBuild, limiter: CallLimiter | undefined, clock: () => number) {
    this.latest = latest;
    this.#build = build;
    this.#limiter = limiter;
    this.#clock = clock;
    this.#budget = new CallBudget(clock);
    this.#crashes = limiter && new Rehearsals(limiter, clock);
  }

  announceCallsTo(announcer: CallAnnouncer): void {
    this.#announcer = announcer;
  }

  /**
   * Handles `first`, and the items of `next` until it has none. To enter the limiter costs more than most requests do,
   * so that happens once. An abort then ends `handle` too, which must have changed nothing but `progress` before its
   * last call of the user's code. It gets both again, and must resume with that call, which fails without running.
   */
  each<T>(first: T | undefined, next: () => T | undefined, handle: (item: T, progress: Progress) => void): void {
    let item = first;
    let progress: Progress | undefined;
    const work = (): void => {
      for (; item !== undefined; item = next()) {
        progress = { replies: [], replyBytes: 0, draft: undefined };
        handle(item, progress);
      }
    };
    if (first === undefined) return;
    const aborted = this.#limiter?.together === undefined ? void work() : this.#limiter.together(work);
    if (aborted === undefined) return;
    this.#announcer.endCall();
    if (aborted.call.isTrial !== true) {
      this.#budget.aborted(aborted.call.name, aborted.cause, this.#callStartMs);
      this.#aborted = aborted;
    }
    handle(item as T, progress as Progress);
    this.#aborted = undefined;
    this.each(next(), next, handle);
  }

  /** Learns that a call has ended the process of this node or of a peer. */
  crashed({ key, name, cause }: Crash): void {
    if (!key.startsWith(`${this.#build.id}.`)) return;
    if (this.#crashes?.verdictOn(key) === undefined) this.#crashes?.convict(key, cause);
    if (versionsOf(this.latest).some(({ requests }) => requests.has(name))) this.#budget.crashed(name, key, cause);
  }

  /** Runs one operation of a client. The code must have the active version. */
  operation(
    draft: Draft,
    bytes: Uint8Array,
    sender: SenderIdentity = anySender,
  ): { readonly draft: Draft; readonly reply: Uint8Array } {
    const operation = decodeOperation(bytes);
    if (operation.tag !== 'call') return afterEventOperation(draft, operation, sender, retentionOf(this.latest));
    const service = this.#active(draft);
    const { key, request } = operation;
    const caller = callerOf(operation, sender);
    const run = (): Answer => this.#request(service, draft, request, caller);
    const answer = key === null ? run() : once(draft, service, { key, caller, request }, run);
    return { draft: answer.draft, reply: bytesOf(answer.json) };
  }

  /** Whether `operation` can be answered from any committed state, without the log. */
  isPlainRead(draft: Draft, bytes: Uint8Array): boolean {
    const operation = decodeOperation(bytes);
    if (operation.tag !== 'call') return readsEvents(operation);
    const service = this.#active(draft);
    const request = requestOf(service, operation.request);
    const declared = E.isRight(request) ? service.requests.get(request.right.tag) : undefined;
    return declared === undefined || (declared.isRead && !declared.isTimed);
  }

  /** Runs `work`, which repeats a read. `undefined` if that is aborted, or if the read's name has no budget. */
  repeatedRead<A>(service: Definition, operation: Uint8Array, work: () => A): A | undefined {
    const request = requestOf(service, operation);
    if (E.isLeft(request)) return undefined;
    const outcome = this.#budgeted(request.right.tag, 'request', operation, (limited) => limited(work));
    return E.isRight(outcome) ? outcome.right : undefined;
  }

  /** Fires the first timer; `undefined` if none is due. A timer ends only if its request succeeds or refuses. */
  timer(draft: Draft): Draft | undefined {
    const { timers, nowMs } = draft;
    const timer = firstTimer(timers);
    if (timer === undefined || timer.dueMs >= nowMs) return undefined;
    if ('refusedFor' in this.#budget.allowanceOf(timer.request.tag)) return postponed(draft, timer, postponedMs.budget);
    const service = this.#active(draft);
    const executed = this.#timerCall(service, draft, timer);
    if (isFailure(executed.reply))
      return withTimers(draft, withFailed(timers, timer, executed.cause ?? 'error', nowMs));
    // Unlike a request, a timer has no client that would retry it.
    return executed.applied ?? postponed(draft, timer, postponedMs.quota);
  }

  isSweepDue(contents: Contents, limitBytes: number | null, nowMs: number): boolean {
    if (contents.events === undefined && contents.keys === undefined) return false;
    return isSweepDue(contents, limitBytes, nowMs, retentionOf(this.latest));
  }

  swept(draft: Draft): Draft {
    return swept(draft, retentionOf(this.latest));
  }

  /** Why this node's code must not run on `contents`; `undefined` if it may. */
  objection(contents: Contents): string | undefined {
    const active = activeIn(this.latest, contents);
    if (E.isLeft(active)) return active.left;
    return this.#checked(contents, () => editMistake(active.right, this.#build.id, contents));
  }

  fitsApartFromInvariants(contents: Contents): boolean {
    const active = activeIn(this.latest, contents);
    return (
      E.isRight(active) && editMistake({ ...active.right, invariants: {} }, this.#build.id, contents) === undefined
    );
  }

  /** `draft`, once this node's build has taken over. New code retries the failed timers at once. */
  adopted(before: Draft): Draft {
    if (before.code?.builds.at(-1) === this.#build.id) return before;
    const active = this.#active(before);
    // An edit that forgets a consumer, or a rollback, must not release its events.
    const draft = this.#withConsumers(before, active, false);
    const code = codeAfter(draft.code, active, this.#build, false);
    if (draft.code !== null) return { ...this.#withFailedDue(draft), code };
    const state = asReloaded(draft.state, { initial: active.init });
    return { ...draft, state, usedBytes: bytesOfValue(state) + bytesOfValue(draft.timers), code };
  }

  /** Migrates through each later version. `Left`: why that fails. `isUnused`: no request has executed. */
  switched(draft: Draft, isUnused: boolean): E.Either<string, Draft> {
    const migrated = this.#migrated(draft);
    if (E.isLeft(migrated)) return migrated;
    const next = migrated.right;
    const active = this.#active(draft);
    // A restored cluster has data to protect before its first request.
    const isEmpty = (): boolean => isUnused && runsDiffer(draft.state, active.init) === undefined;
    const breach = (): string | undefined =>
      isEmpty() ? undefined : invariantMistake(active, draft.state, this.latest, next.state);
    const mistake = this.#checked(next, breach);
    if (mistake !== undefined) return E.left(mistake);
    const code = codeAfter(draft.code, this.#active(next), this.#build, true);
    return E.right({ ...this.#withFailedDue(next), code });
  }

  #migrated(before: Draft): E.Either<string, Draft> {
    let draft = before;
    for (const service of versionsOf(this.latest).filter(({ version }) => version > before.version)) {
      draft = this.#withConsumers(draft, service, true);
      const apply: Apply = (effects) => this.#afterCall(draft, effects, true);
      const outcome = evaluateMigration(service, draft.state, draft.nowMs, this.#onWholeState('migrate', draft), apply);
      if (E.isLeft(outcome)) return E.left(misfitWords + abortClause('migrate', outcome.left));
      const executed = outcome.right;
      reportFailure(service.name, 'migrate', executed);
      if (isFailure(executed.reply)) return E.left(executed.reply.error);
      const next = executed.applied;
      if (next === undefined)
        return E.left(
          `the state of version ${service.version} would exceed the memory quota: remove data or raise the quota`,
        );
      const mistake = this.#whileBusy(() => timersMistake(service, next));
      if (mistake !== undefined) return E.left(mistake);
      draft = { ...next, version: service.version };
    }
    return E.right(draft);
  }

  /** Runs a valid request of a client. `identity` tells it from other requests of its name. */
  protected called(draft: Draft, request: Request, identity: Uint8Array, caller: string | null = null): Called {
    const apply: Apply = (effects) => this.#afterCall(draft, effects, false);
    return this.#call(this.#active(draft), draft, request, 'request', identity, apply, caller);
  }

  /** The date, from which the IDs of events continue after a restore. */
  protected dateMs(): number {
    return Date.now();
  }

  #afterCall(draft: Draft, effects: Omit<Executed, 'reply'>, usesReserve: boolean): Draft | undefined {
    return afterCall(draft, effects, { retention: retentionOf(this.latest), dateMs: () => this.dateMs() }, usesReserve);
  }

  #withConsumers(draft: Draft, { consumers = [] }: Definition, dropsOthers: boolean): Draft {
    return withLog(draft, withConsumers(draft.events ?? noEvents, consumers, dropsOthers), retentionOf(this.latest));
  }

  #withFailedDue(draft: Draft): Draft {
    return this.#whileBusy(() => withTimers(draft, withFailedDue(draft.timers, draft.nowMs)));
  }

  /** For work on all timers, during which the peers would otherwise elect another leader. */
  #whileBusy<A>(work: () => A): A {
    return this.#limiter === undefined ? work() : this.#limiter.whileBusy(work);
  }

  #active(contents: Contents): Definition {
    const active = activeIn(this.latest, contents);
    if (E.isLeft(active)) throw new Error(active.left);
    return active.right;
  }

  #request(service: Definition, draft: Draft, operation: Uint8Array, caller: string | null): Answer {
    const request = requestOf(service, operation);
    if (E.isLeft(request)) return { draft, json: jsonOf(refusal(request.left)), isFinal: false };
    const { tag } = request.right;
    return asOneRequest(() => {
      const executed = this.called(draft, request.right, operation, caller);
      const next = 'applied' in executed ? executed.applied : draft;
      const reply = next ? replyToWriter(service, textOf(operation), tag, executed.reply) : quotaRefusal(draft);
      reportResult(tag, reply);
      const json = (reply === executed.reply ? executed.replyJson : undefined) ?? jsonOf(reply);
      const isFinal = next !== undefined && !isFailure(reply) && service.requests.get(tag)?.isRead !== true;
      return { draft: next ?? draft, json, isFinal };
    }, true);
  }

  #timerCall(service: Definition, draft: Draft, { key, request }: Timer): Called {
    const apply: Apply = (effects) =>
      this.#afterCall(draft, { ...effects, timerChanges: [{ key }, ...(effects.timerChanges ?? [])] }, true);
    const args = E.tryCatch(() => service.language.argumentsOf(request), E.toError);
    if (E.isRight(args)) return this.#call(service, draft, reloadedCopy(request), 'timer', bytesOf(key), apply);
    const reply = failure(`the timer ${JSON.stringify(key)} cannot run, and is kept: ${args.left.message}`);
    reportFailure(service.name, request.tag, { reply });
    return { state: draft.state, reply };
  }

  #call(
    service: Definition,
    { state, nowMs, code }: Draft,
    request: Request,
    kind: UserCall['kind'],
    identity: Uint8Array,
    apply: Apply,
    caller: string | null = null,
  ): Called {
    const checksNumbers = code?.isEdited === true;
    const markRefusal = ownRefusalMarker(service.name);
    const outcome = this.#budgeted(request.tag, kind, identity, (limited) =>
      evaluate(service, state, request, { nowMs, caller, checksNumbers, limited, markRefusal }, apply),
    );
    if (E.isLeft(outcome)) return { state, ...outcome.left };
    reportFailure(service.name, request.tag, outcome.right);
    return outcome.right;
  }

  /** Runs a call within the budget of its name. `identity` tells it from others, also in a later process. */
  #budgeted<A>(
    name: string,
    kind: UserCall['kind'],
    identity: Uint8Array,
    work: (limited: Limited) => E.Either<AbortCause, A>,
  ): E.Either<{ readonly cause: AbortCause; readonly reply: unknown }, A> {
    const key = `${this.#build.id}.${name}.${requestDigest(identity)}`;
    const known = this.#aborted?.call.key === key ? this.#aborted.cause : this.#crashes?.verdictOn(key);
    // An equal call later in the request meets another state, so it runs.
    this.#aborted = undefined;
    if (known !== undefined) return E.left({ cause: known, reply: abortFailure(name, known) });
    const allowance = this.#budget.allowanceOf(name);
    if ('refusedFor' in allowance)
      return E.left({ cause: allowance.refusedFor, reply: suspendedFailure(name, allowance.refusedFor) });
    this.#callStartMs = this.#clock();
    const outcome = work(this.#limited({ key, name, kind, scale: allowance.scale }));
    if (E.isRight(outcome)) return outcome;
    this.#budget.aborted(name, outcome.left, this.#callStartMs);
    return E.left({ cause: outcome.left, reply: abortFailure(name, outcome.left) });
  }

  /** The mistake that `check` finds by calling invariants. */
  #checked(contents: Contents, check: () => string | undefined): string | undefined {
    const outcome = this.#onWholeState('an invariant', contents)(check);
    return E.isLeft(outcome) ? misfitWords + abortClause('an invariant', outcome.left) : outcome.right;
  }

  #onWholeState(name: string, { version, usedBytes }: Contents): Limited {
    const key = `${this.#build.id}.${name}.${version}`;
    const crash = this.#crashes?.verdictOn(key);
    if (crash !== undefined) return () => E.left(crash);
    return this.#limited({ key, name, kind: 'migration', scale: 1 + usedBytes / bytesPerLimit });
  }

  #limited(call: UserCall): Limited {
    const limiter = this.#limiter;
    if (limiter === undefined) return (work) => E.right(work());
    return (work, isTrial) => {
      const own = isTrial ? { ...call, scale: trialShare * (call.scale ?? 1), isTrial } : call;
      const outcome = this.#announcer.during(call.name, () => limiter.attempt(() => limiter.run(own, work)));
      return E.isLeft(outcome) ? E.left(outcome.left.cause) : outcome;
    };
  }
}

const postponed = (draft: Draft, { key, request }: Timer, afterMs: number): Draft => {
  const { failed } = draft.timers;
  const timers = changedTimers(draft.timers, [{ key, timer: { afterMs, request } }], draft.nowMs);
  return withTimers(draft, failed?.has(key) ? { ...timers, failed } : timers);
};
