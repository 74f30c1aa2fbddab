/**
 * Follows the log of a simulated service. It repeats each entry on a model, with the readings that the leader had, and
 * compares each timer with simulated real time.
 */

import { roundingMsMax } from '../../../checks/simulator/checkers/acknowledged-keys.js';
import type { Progress } from '../../../checks/simulator/checkers/progress.js';
import { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import { ImpureStep } from '../../../protocol/purity/pure.js';
import { type Definition, versionsOf } from '../../../services/definition.js';
import { textOf } from '../../../services/machine.js';
import { Readings } from '../../../services/readings.js';
import { unrepeatable } from '../../../services/script.js';
import { noFailureRule, trialOf } from '../../../services/trial.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import { E } from '../../../spec/prelude.js';
import type { Draft } from '../../effects/contents.js';
import { isStore, type Store } from '../../effects/store.js';
import { batchIn } from '../../protocol/machine.js';
import type { ServiceReplica } from '../../protocol/state.js';
import { folded, foldOfNothing, type Taken } from '../../refinement/history/fold.js';
import { managed } from '../../service/state.js';
import type { Configuration } from '../../shared/configuration.js';
import { applicationTime, type Message, requestDigest, versionOf } from '../../shared/messages.js';
import { isEffect } from '../../shared/requests.js';
import { operationsIn, requestName } from '../../spec.js';
import type { AnsweredRead } from './log-order.js';
import { type FirstCalls, type Logged, ModelStep, shownReplies } from './service-model.js';
import { ServiceReads, stampOrder } from './service-reads.js';

/** After the faults heal, an idle cluster must fire the timers that are due within this time. */
const awaitedMs = 1500;

const followsRule =
  'the log holds what each request, timer and migration does on the committed state, once and at the right time';

/** What one entry of the log should do, and the replies that it has logged. */
interface Entry {
  readonly name: string;
  readonly timeMs: number;
  readonly repeat: (step: ModelStep) => ModelStep;
  readonly replies?: readonly string[];
  /** A lower bound on the real time of a request. */
  readonly sentMs?: number | undefined;
}

/** If a stamp came back, an effect could apply to another state than the one on which it was computed. */
const goesForward = (before: Store, after: Store): Check => {
  const [from, to] = [before, after].map(({ epoch, link, clock }) => ({ epoch, link, timeMs: clock[0] }));
  return stampOrder(before, after) <= 0 && before.clock[0] <= after.clock[0]
    ? holds
    : violated('INVARIANT', "a store's stamp and time never go back", { from, to });
};

export class ServiceMonitor {
  readonly counts: Record<string, number> = {};
  readonly reads: ServiceReads;
  readonly #configuration: Configuration;
  readonly #latest: Definition;
  readonly #seed: number;
  #fold: ReturnType<typeof foldOfNothing>;
  #opn = 0;
  #realMs = (): number => 0;
  /** When each request was first sent, in real time. */
  readonly #sentMs = new Map<string, number>();
  /** The requests that have reached a node, by digest. */
  readonly #values = new Map<number, Uint8Array>();
  /** The readings of all evaluations, by the service's time. Those of reads are under 0. */
  readonly #readings = new Map<number, Readings[]>();
  #evaluations = 0;
  #firstCalls: FirstCalls = PersistentMap.empty();
  /** The real time before which each pending timer must not fire, by key. */
  readonly #notBeforeMs = new Map<string, number>();
  #earliest = { key: '', earlyByMs: 0 };
  #hasExecuted = false;
  /** A call has used the constant readings that it gets before the switch to effects, so its IDs may collide. */
  #hasConstantReadings = false;
  #verdict: Check = holds;

  /** `latest` must be seeded. */
  constructor(configuration: Configuration, latest: Definition, seed: number) {
    this.#configuration = configuration;
    this.#latest = latest;
    this.#seed = seed;
    this.#fold = foldOfNothing(configuration);
    this.reads = new ServiceReads(latest);
  }

  /** The latest committed store; `undefined` before the switch to effects. */
  get store(): Store | undefined {
    return isStore(this.#fold.app) ? this.#fold.app : undefined;
  }

  get hasTimers(): boolean {
    return this.#loggedIn(this.#fold.app).timers.queue.size > 0;
  }

  /** Whether the log holds a client's request. */
  get hasExecuted(): boolean {
    return this.#hasExecuted;
  }

  /** Whether a call has read a clock or a random source. */
  get hasReadings(): boolean {
    return this.#hasConstantReadings || [...this.#readings.values()].flat().some(({ isUsed }) => isUsed);
  }

  sent({ session, seqno }: Message<'request'>, nowMs: () => number): void {
    this.#sentMs.getOrInsert(requestName(session, seqno), nowMs());
    this.#realMs = nowMs;
  }

  arrived({ value }: Message<'request'>): void {
    if (!isEffect(value)) this.#values.set(requestDigest(value), value);
  }

  /** The readings of a leader's next evaluation. A read has no time of its own. */
  readingsAt(nowMs: number): Readings {
    const readings = new Readings(this.#seed + ++this.#evaluations, nowMs || this.#timeMs);
    this.#readings.getOrInsert(nowMs, []).push(readings);
    return readings;
  }

  switchFailed(draft: Draft, readings: Readings, why: string): void {
    this.#guarded('migrate', () => {
      const { violation } = new ModelStep(this.#latest, draft, readings).switchTo(this.#latest.version);
      return violation === undefined ? violated('INVARIANT', noFailureRule, { error: why }) : E.left(violation);
    });
  }

  report(check: Check): void {
    if (E.isRight(this.#verdict)) this.#verdict = check;
  }

  stepped({ executor: { decided, opsComplete } }: ServiceReplica, after: ServiceReplica): void {
    if (decided === null || opsComplete !== this.#opn || after.executor.opsComplete === opsComplete) return;
    let before = this.#fold.app;
    const { fold, taken } = folded(this.#configuration, this.#fold, this.#opn++, decided.batch);
    this.#fold = fold;
    // Before protocol version 3, a failover can move the application's time ahead.
    if (batchIn(decided.batch).measured === undefined) this.#notBeforeMs.clear();
    for (const one of taken) {
      if (E.isRight(this.#verdict)) this.#follow(before, one);
      before = one.app;
    }
    if (isStore(fold.app)) this.reads.committed(fold.app, this.#opn);
  }

  /** `clockGainMs` bounds the time that the nodes' clocks have gained. */
  judge(clockGainMs: number, onRead: (read: AnsweredRead) => void): Check {
    if (this.#hasExecuted && E.isLeft(trialOf(this.#latest).verdict)) return trialOf(this.#latest).verdict;
    if (E.isRight(this.#verdict)) this.#verdict = this.reads.judge(onRead);
    if (E.isLeft(this.#verdict) || this.#earliest.earlyByMs <= clockGainMs + roundingMsMax) return this.#verdict;
    return violated('INVARIANT', 'no timer fires early', { ...this.#earliest, clockGainMs });
  }

  /** The timers that are due soon fire, and the service reaches its latest version. */
  settled(): Progress {
    const now = (): Logged => this.#loggedIn(this.#fold.app);
    const untilMs = versionOf(this.#fold.membership) >= 2 ? this.#timeMs + awaitedMs : 0;
    const awaited = [...now().timers.queue].filter(([, { dueMs }]) => dueMs < untilMs);
    const waitingFor = (): readonly string[] => [
      ...awaited.filter(([at]) => now().timers.queue.has(at)).map(([, { key }]) => `the timer "${key}" to fire`),
      ...(this.store !== undefined && now().version < this.#latest.version ? ['the service to switch'] : []),
    ];
    const reached = (): boolean => E.isLeft(this.#verdict) || waitingFor().length === 0;
    return { withinSteps: Infinity, withinMs: 20_000, reached, waitingFor };
  }

  /** The service's time. */
  get #timeMs(): number {
    return this.store?.clock[0] ?? applicationTime(this.#fold);
  }

  #loggedIn(app: unknown): Logged {
    return isStore(app) ? app : managed(app, versionsOf(this.#latest)[0].version);
  }

  #follow(before: unknown, taken: Taken): void {
    const { app } = taken;
    if (isStore(before) && isStore(app)) this.report(goesForward(before, app));
    if (isStore(before) && isStore(app)) this.#countEvents(before, app);
    const entry = this.#entryOf(before, taken);
    if (entry !== undefined) this.#guarded(entry.name, () => this.#compare(before, app, entry));
  }

  #entryOf(before: unknown, { step, reply, app }: Taken): Entry | undefined {
    const timeMs = isStore(app) ? app.clock[0] : applicationTime(this.#fold);
    if (step.tag === 'execute') {
      this.#hasExecuted = true;
      const value = isEffect(step.value) ? this.#values.get(requestDigest(step.value)) : step.value;
      const operations = value === undefined ? [] : operationsIn(value);
      const sentMs = this.#sentMs.get(requestName(step.session, step.seqno));
      const replies = E.tryCatch(() => shownReplies(operationsIn(reply as Uint8Array)), String);
      const name = operations.map(textOf).join('; ') || 'a request that no client sent';
      return { name, timeMs, sentMs, replies: [E.toUnion(replies)].flat(), repeat: (one) => one.request(operations) };
    }
    const timers = { name: 'a timer', timeMs, repeat: (one: ModelStep) => one.timers(isStore(before)) };
    if (!isStore(before) && step.tag === 'tick') return timers;
    if (app === before) return undefined;
    const nothing = { name: 'command' in step ? `${step.command}` : step.tag, timeMs, repeat: (one: ModelStep) => one };
    if (!isStore(before) || !isStore(app) || step.tag !== 'upgrade' || step.command !== 'effect') return nothing;
    if (app.version !== before.version) {
      this.#count(`switch to version ${app.version} of the service`);
      return { name: 'migrate', timeMs, repeat: (one) => one.switchTo(app.version) };
    }
    // Otherwise the entry has only dropped expired keys and events.
    if (app.code === before.code) return app.timers === before.timers ? nothing : timers;
    const build = app.code?.builds.at(-1) as number;
    if (before.code?.builds.length)
      this.#count(before.code.builds.includes(build) ? 'earlier build takes over' : 'new build takes over');
    // New code retries the failed timers at once.
    for (const key of before.timers.failed?.keys() ?? []) this.#notBeforeMs.delete(key);
    return { ...nothing, repeat: (one) => one.adopt() };
  }

  /** The log does not say which evaluation has made an effect, so each one with its time is tried. */
  #compare(before: unknown, after: unknown, { name, timeMs, repeat, replies = [], sentMs }: Entry): Check {
    const used = isStore(after) ? (this.#readings.get(timeMs) ?? []).filter(({ isUsed }) => isUsed) : [];
    const constant = new Readings(0, timeMs);
    let difference: Readonly<Record<string, unknown>> | undefined;
    for (const readings of [...used.map((one) => one.again()), constant]) {
      const step = new ModelStep(this.#latest, this.#loggedIn(before), readings);
      step.firstCalls = this.#firstCalls;
      repeat(step);
      this.#hasConstantReadings ||= constant.isUsed && !isStore(after);
      const repliesDiffer = String(step.replies) !== String(replies) && { expected: step.replies, found: replies };
      const differs = repliesDiffer || step.differenceTo(this.#loggedIn(after));
      difference ??= differs;
      if (differs !== undefined && !(constant.isUsed && !isStore(after))) continue;
      this.#checkTimers(step, sentMs);
      this.#firstCalls = step.firstCalls;
      return step.violation === undefined || this.#hasConstantReadings ? holds : E.left(step.violation);
    }
    return violated('INVARIANT', followsRule, { entry: name, ...difference });
  }

  /** Notes how early each timer has fired, and when each new one may fire. */
  #checkTimers({ calls }: ModelStep, sentMs = -Infinity): void {
    for (const { executed, timer: fired } of calls) {
      const sinceMs = fired === undefined ? sentMs : (this.#notBeforeMs.get(fired.key) ?? -Infinity);
      if (fired !== undefined) {
        const earlyByMs = sinceMs - this.#realMs();
        if (earlyByMs > this.#earliest.earlyByMs) this.#earliest = { key: fired.key, earlyByMs };
        this.#count('timer fired');
      }
      for (const { key, timer } of executed.timerChanges ?? [])
        this.#notBeforeMs.set(key, sinceMs + (timer?.afterMs ?? 0));
    }
  }

  #countEvents({ events: before, keys }: Store, after: Store): void {
    if ((after.events?.lastId ?? 0) > (before?.lastId ?? 0)) this.#count('event emitted');
    if ((after.events?.droppedId ?? 0) > (before?.droppedId ?? 0)) this.#count('event dropped');
    if ((after.keys?.bytes ?? 0) > (keys?.bytes ?? 0)) this.#count('idempotency key kept');
  }

  #guarded(name: string, check: () => Check): void {
    try {
      this.report(check());
    } catch (error) {
      if (!(error instanceof ImpureStep)) throw error;
      this.report(E.left(unrepeatable(name, error)));
    }
  }

  #count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1;
  }
}
