/** The history of a simulated cluster's clients. */

import {
  type Call,
  type CallId,
  EffectGuesses,
  HistoryRecorder,
  type HistoryVerdict,
  type Result,
} from '../../../checks/linearizability/index.js';
import { uncheckedModel } from '../../../checks/linearizability/models/unchecked.js';
import type { ClientHistory } from '../../../checks/simulator/simulated-system.js';
import type { Ending } from '../../../checks/simulator/users/simulated-users.js';
import type { Change } from '../../../refinement/cluster/cluster.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Outcome } from '../../client/outcome.js';
import type { ServiceReplica } from '../../protocol/state.js';
import type { Configuration } from '../../shared/configuration.js';
import type { ServiceMessage } from '../../shared/messages.js';
import { operationsIn } from '../../spec.js';
import type { KeyVersions } from './key-versions.js';
import { type AppendedIn, type ApplicationStep, LogOrder, type ProposedIn } from './log-order.js';
import { dependsOnLog } from './module-application.js';
import { type Recording, recordingOf } from './recording.js';

/** A request in flight. */
export interface Asked {
  /** Records the outcome that the client saw. */
  readonly settled: (outcome: Outcome, nowMs: number) => Ending;
}

/** Follows a history's requests and their executions. */
interface HistoryObserver {
  /** Returns the function to call if the client reports that the operation was not executed. */
  readonly asked: (client: EndPoint, operation: Uint8Array) => () => void;
  readonly executed: (step: ApplicationStep) => void;
}

const countRule = 'the counter includes every acknowledged increment, and otherwise only those with unknown outcomes';

/** Records clients' requests and replies, including requests whose sender ignores the reply. */
export class RsmClientHistory implements ClientHistory<ServiceMessage, ServiceReplica> {
  readonly order: LogOrder;
  readonly #recording: Recording;
  readonly #guesses = new EffectGuesses();
  readonly #recorder: HistoryRecorder<Call, Result>;
  readonly #versions: KeyVersions | undefined;
  readonly #keepsDeadlines: boolean;
  #observer: HistoryObserver | undefined;
  #requests = 0;
  #replies = 0;
  /** Whether the replies depend on more than the requests' order, so that no model can judge the history. */
  #isUnchecked: boolean;
  #isSpoiled = false;
  #nowMs = 0;

  /** `versions` is for runs whose clients use key versions. */
  constructor(
    configuration: Configuration,
    versions?: KeyVersions,
    proposedIn: ProposedIn = () => [],
    keepsDeadlines = true,
    appendedIn?: AppendedIn,
  ) {
    this.#keepsDeadlines = keepsDeadlines;
    this.#versions = versions;
    this.#isUnchecked = dependsOnLog(configuration.app);
    const recording = recordingOf(configuration.app);
    this.#recording = recording;
    this.order = new LogOrder(configuration, recording, this.#guesses, proposedIn, versions, appendedIn);
    this.#recorder = new HistoryRecorder(() => this.#nowMs * 1e6);
  }

  /** Sets the one observer. */
  observe(observer: HistoryObserver): void {
    this.#observer = observer;
    this.order.onStep = observer.executed;
  }

  /** Records that a client is about to send `operation`, which executes at most once. */
  asked(client: EndPoint, operation: Uint8Array, nowMs: number): Asked {
    const calls = this.#recording.calls(operation);
    if (calls === undefined) throw new Error('a simulated client sent an invalid command');
    const ids = calls.map((call) => this.#called(client, call, nowMs));
    const notExecuted = this.#observer?.asked(client, operation);
    return {
      settled: (outcome, laterMs) => {
        this.#nowMs = laterMs;
        const results = outcome.tag === 'reply' ? this.#recording.results(operation, outcome.value) : [];
        for (const [i, id] of ids.entries()) {
          if (outcome.tag === 'reply' && results !== undefined) this.#returned(id, results[i] as Result);
          else if (outcome.tag === 'reply' || outcome.error.known === 'not executed') this.#failed(id);
          // This includes a request that was executed but whose reply is gone.
          else this.#gaveUp(id);
        }
        if (outcome.tag !== 'reply' && outcome.error.known === 'not executed') notExecuted?.();
        if (outcome.tag !== 'reply') return outcome.error.known === 'not executed' ? 'not executed' : 'unknown';
        this.#versions?.answered(operation, outcome.value);
        this.#replies++;
        return 'answered';
      },
    };
  }

  /** Records a request whose sender ignores replies. However often it is sent, each operation executes at most once. */
  mayAsk(client: EndPoint, value: Uint8Array, nowMs: number): void {
    for (const operation of operationsIn(value)) {
      for (const call of this.#recording.calls(operation) ?? []) this.#called(client, call, nowMs);
    }
  }

  /** Whether `operation` is a valid command. */
  isCommand(operation: Uint8Array): boolean {
    return this.#recording.calls(operation) !== undefined;
  }

  handled(change: Change<ServiceReplica, ServiceMessage>): void {
    this.order.handled(change);
  }

  /** Unauthorized senders never have a session's token (`strangers`), so their requests never execute. */
  strangerSent(): void {}

  /** Leaves the replies to other checks. */
  onlyCount(): void {
    this.#isUnchecked = true;
  }

  spoil(): void {
    this.#isSpoiled = true;
    this.#recording.spoil(this.#recorder);
  }

  /**
   * Checks linearizability. If all clocks run at the same rate, a request takes effect before its client gives up, or
   * never (README.md, "The log's clock"). A clock that jumps ahead only expires requests sooner.
   */
  judge(evenClocks: boolean): HistoryVerdict {
    const defect = this.#versions?.defect;
    if (defect !== undefined) return { answer: 'not', violation: { code: 'NOT_LINEARIZABLE', ...defect } };
    const inTime = evenClocks && this.#keepsDeadlines;
    for (const [id, place] of this.#guesses.guesses(inTime)) this.#recorder.tookEffect(id, place);
    if (!this.#isUnchecked) return this.#recording.judge(this.#recorder, { inTime });
    const recorder = new HistoryRecorder<Call, Result>(() => 0);
    if (this.#isSpoiled) this.#recording.spoil(recorder);
    const verdict = this.#recording.judge(recorder, { inTime });
    return verdict.answer === 'linearizable'
      ? { ...verdict, model: uncheckedModel.name, completed: { request: this.#replies } }
      : verdict;
  }

  /** Checks the counter's final value against the history. Call it when no request is in flight. */
  counted(count: number): Check {
    const recorded = this.#recorder.recorded();
    const acknowledgements = recorded.filter(({ outcome }) => outcome === 'ok').map(({ output }) => output);
    const acknowledged = acknowledgements.length;
    // No two acknowledged increments may return the same count.
    const distinct = new Set(acknowledgements).size;
    const unknown = recorded.filter(({ outcome }) => outcome === 'unknown').length;
    if (distinct === acknowledged && acknowledged <= count && count <= acknowledged + unknown) return holds;
    return violated('COUNT_NOT_EXACT', countRule, { count, acknowledged, distinct, unknown });
  }

  /** Models each request as a separate client, because a session has several in flight, and some never complete. */
  #called(client: EndPoint, call: Call, nowMs: number): CallId {
    this.#nowMs = nowMs;
    const id = this.#recorder.call(`${client}#${++this.#requests}`, call);
    this.#guesses.asked(id, { source: client, call, looks: false });
    return id;
  }

  #returned(id: CallId, result: Result): void {
    this.#recorder.returned(id, result);
    this.#guesses.answered(id, result);
  }

  #gaveUp(id: CallId): void {
    this.#recorder.gaveUp(id);
    this.#guesses.gaveUp(id);
  }

  #failed(id: CallId): void {
    this.#recorder.failed(id);
    this.#guesses.refused(id);
  }
}
