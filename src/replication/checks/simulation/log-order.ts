/**
 * Derives the order of operations from the log. A read that bypasses the log is placed at its leader's position. The
 * linearizability checker uses this order only as a hint, and verifies it.
 */

import type { EffectGuesses, ExecutedAt } from '../../../checks/linearizability/index.js';
import type { Change } from '../../../refinement/cluster/cluster.js';
import { equalBytes } from '../../../spec/bytes.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { ServiceReplica } from '../../protocol/state.js';
import { folded, foldOfNothing, type Taken } from '../../refinement/history/fold.js';
import { budgetVersion } from '../../shared/budgets.js';
import type { Configuration } from '../../shared/configuration.js';
import type { Message, ServiceMessage } from '../../shared/messages.js';
import { applicationTime, isEffect, requestDigest } from '../../shared/requests.js';
import { operationsIn, readName } from '../../spec.js';
import type { KeyVersions } from './key-versions.js';
import type { Recording } from './recording.js';

/**
 * Each log position gets this many slots in the linearization order. The first half is for the reads that precede its
 * batch, and the second half for the batch's operations.
 */
const placesPerOpn = 2 ** 21;

/** A batch that a message proposes for a position. */
export interface Proposal {
  readonly opn: number;
  readonly batch: Uint8Array;
}

/** The proposals in one of an engine's messages. */
export type ProposedIn<M = { readonly tag: string }> = (message: M) => readonly Proposal[];

/** The proposals that a step added to its replica's own log. */
export type AppendedIn<S = ServiceReplica> = (before: S, after: S) => readonly Proposal[];

/** A step of the application: a request, a read that bypassed the log, or a step without operations, such as a tick. */
export interface ApplicationStep {
  /** The sender of a request in the log. */
  readonly client?: EndPoint;
  readonly before: unknown;
  readonly after: unknown;
  readonly operations: readonly Uint8Array[];
  /** Empty if the request was not executed. */
  readonly replies: readonly Uint8Array[];
  readonly timeMs: number;
  /** Whether the active protocol version limits the work of a request. */
  readonly hasBudget?: boolean;
}

/** A read that a service's leader has answered outside its steps, from the state after `opn` batches. */
export interface AnsweredRead {
  readonly client: EndPoint;
  readonly name: string;
  readonly value: Uint8Array;
  readonly reply: Uint8Array;
  readonly opn: number;
}

export class LogOrder {
  onStep: ((step: ApplicationStep) => void) | undefined;
  readonly #appendedIn: AppendedIn | undefined;
  readonly #proposedIn: ProposedIn;
  readonly #recording: Recording;
  readonly #guesses: EffectGuesses;
  readonly #configuration: Configuration;
  readonly #versions: KeyVersions | undefined;
  #fold: ReturnType<typeof foldOfNothing>;
  /** The first operation number that no replica has executed. */
  #opn = 0;
  /** The batches proposed for each operation number, with the time of their first proposal. */
  readonly #proposed = new Map<number, { readonly batch: Uint8Array; readonly since: number }[]>();
  /**
   * For each position, the time at which its batch and all earlier batches had been proposed. This can be later than
   * its own proposal, because a gap in the log may be filled afterwards.
   */
  readonly #since: number[] = [];
  /** The number of slots assigned to reads, by operation number. */
  readonly #reads = new Map<number, number>();
  /** When each read first came to a replica, by its name. */
  readonly #cameAt = new Map<string, number>();
  /** The requests that have reached a service's nodes, by digest. The log holds their effects in their place. */
  readonly #values = new Map<number, Uint8Array>();

  constructor(
    configuration: Configuration,
    recording: Recording,
    guesses: EffectGuesses,
    proposedIn: ProposedIn,
    versions?: KeyVersions,
    appendedIn?: AppendedIn,
  ) {
    this.#appendedIn = appendedIn;
    this.#proposedIn = proposedIn;
    this.#versions = versions;
    this.#configuration = configuration;
    this.#recording = recording;
    this.#guesses = guesses;
    this.#fold = foldOfNothing(configuration);
  }

  handled({ before, after, consumed, sends }: Change<ServiceReplica, ServiceMessage>): void {
    for (const { message: m } of sends) for (const proposal of this.#proposedIn(m)) this.#propose(proposal);
    if (before && after) for (const proposal of this.#appendedIn?.(before, after) ?? []) this.#propose(proposal);
    if (consumed?.message.tag === 'read') {
      const name = readName(consumed.source, consumed.message);
      if (!this.#cameAt.has(name)) this.#cameAt.set(name, this.#guesses.now());
    }
    if (before === undefined || after === undefined || consumed !== undefined) return;
    const { opsComplete, decided } = before.executor;
    if (decided !== null && after.executor.opsComplete > opsComplete) {
      if (opsComplete === this.#opn) this.#execute(decided.batch);
      return;
    }
    const waiting = before.reads.queue;
    for (const { target, message: m } of sends) {
      if (m.tag !== 'answer' || m.value === null) continue;
      for (let at = waiting.first; at < after.reads.queue.first; at++) {
        const read = waiting.items.get(at);
        if (read?.client !== target || read.reader !== m.reader || read.number !== m.number) continue;
        this.#executed(target, read.value, m.value, () => this.#placeOfRead(opsComplete, readName(target, m)));
        const [{ app }, operations, replies] = [
          before.executor.machine,
          operationsIn(read.value),
          operationsIn(m.value),
        ];
        // A read that bypasses the log must not depend on the time, so the model may use any time.
        this.onStep?.({ before: app, after: app, operations, replies, timeMs: 0 });
      }
    }
  }

  /** A packet has reached a node of a service, whose host may never get it. */
  arrived(client: EndPoint, m: Message<'request' | 'read'>): void {
    if (m.tag === 'read') this.#cameAt.getOrInsert(readName(client, m), this.#guesses.now());
    else if (!isEffect(m.value)) this.#values.set(requestDigest(m.value), m.value);
  }

  answered({ client, name, value, reply, opn }: AnsweredRead): void {
    this.#executed(client, value, reply, () => this.#placeOfRead(opn, name));
  }

  #asked(logged: Uint8Array): Uint8Array {
    return (isEffect(logged) && this.#values.get(requestDigest(logged))) || logged;
  }

  #propose({ opn, batch }: Proposal): void {
    const known = this.#proposed.get(opn) ?? [];
    if (known.some((one) => equalBytes(one.batch, batch))) return;
    this.#proposed.set(opn, [...known, { batch, since: this.#guesses.now() }]);
  }

  #execute(batch: Uint8Array): void {
    // Use the time of the proposal: a request stamped before its client gave up may execute afterwards.
    const proposed = this.#proposed.get(this.#opn)?.find((one) => equalBytes(one.batch, batch));
    const since = Math.max(proposed?.since ?? this.#guesses.now(), this.#since.at(-1) ?? 0);
    this.#since.push(since);
    const { fold, taken } = folded(this.#configuration, this.#fold, this.#opn, batch);
    let place = (this.#opn + 0.5) * placesPerOpn;
    for (const { step, reply } of taken)
      if (step.tag === 'execute' && reply !== undefined)
        this.#executed(step.client, this.#asked(step.value), reply, () => ({ place: place++, since }));
    // Keys expire by the application's time, which leaves out the leaps of the log's clock.
    this.#judgeVersions(taken, applicationTime(fold));
    if (this.onStep !== undefined) this.#report(taken, applicationTime(fold));
    this.#fold = fold;
    this.#opn++;
  }

  #report(taken: readonly Taken[], timeMs: number): void {
    let before = this.#fold.app;
    let hasBudget = (this.#fold.membership.version ?? 1) >= budgetVersion;
    for (const { step, reply, app: after } of taken) {
      if (step.tag === 'upgrade' && step.quotaBytes === undefined) hasBudget ||= step.version >= budgetVersion;
      if (step.tag === 'execute' && reply !== undefined) {
        const [operations, replies] = [operationsIn(this.#asked(step.value)), operationsIn(reply)];
        this.onStep?.({ client: step.client, before, after, operations, replies, timeMs, hasBudget });
      } else if (after !== before) this.onStep?.({ before, after, operations: [], replies: [], timeMs });
      before = after;
    }
  }

  #judgeVersions(taken: readonly Taken[], timeMs: number): void {
    if (this.#versions === undefined) return;
    let isSwitched = this.#fold.membership.version !== undefined;
    for (const { step, reply } of taken) {
      isSwitched ||= step.tag === 'upgrade';
      if (step.tag !== 'execute' || reply === undefined) continue;
      const operations = operationsIn(step.value);
      for (const [i, answer] of operationsIn(reply).entries())
        this.#versions.executed(operations[i] as Uint8Array, answer, timeMs, isSwitched);
    }
  }

  /** Places a read after all operations below `opn`, which may have been decided long after the read arrived. */
  #placeOfRead(opn: number, name: string): ExecutedAt {
    const before = this.#reads.get(opn) ?? 0;
    this.#reads.set(opn, before + 1);
    const since = Math.max(this.#cameAt.get(name) ?? 0, this.#since[opn - 1] ?? 0);
    return { place: opn * placesPerOpn + before, since, idle: true };
  }

  #executed(client: EndPoint, value: Uint8Array, reply: Uint8Array, nextPlace: () => ExecutedAt): void {
    const replies = operationsIn(reply);
    for (const [i, operation] of operationsIn(value).entries()) {
      const answer = replies[i];
      // Replies that are too long for a message: nothing was executed.
      if (answer === undefined) return;
      const results = this.#recording.results(operation, answer);
      if (results === undefined) continue;
      for (const [j, call] of (this.#recording.calls(operation) ?? []).entries())
        this.#guesses.executed({ source: client, call, looks: false }, results[j], nextPlace());
    }
  }
}
