/** Counts a node's signals for its metrics. */
import { Durations } from '../../host/durations.js';
import type { RequestOutcome, Signal } from '../../platform/signals.js';

/** The checks of users' code replace `performance.now`. */
const nowMs = performance.now.bind(performance);

/** The executions of one request name. */
interface RequestCounts {
  readonly outcomes: Record<RequestOutcome, number>;
  readonly durations: Durations;
}

/** The counts since the process started. */
export class SignalCounts {
  readonly refusedLogins = { password: 0, certificate: 0, token: 0 };
  /** By the names that the service declares. A client cannot add one. */
  readonly requests = new Map<string, RequestCounts>();
  /** When a complete backup was last reported to this node, in ms since 1970; 0 if none was. */
  backupAtMs = 0;
  readonly #isInHost: () => boolean;
  #isCounted = false;
  #beganAtMs = 0;
  /** Whether a request has begun on the leader, and not ended. */
  #isUnfinished = false;
  #result: Extract<Signal, { tag: 'requestResult' }> | undefined;

  /**
   * The judge executes every request again, and so does recovery. Of a step's requests, only those within `isInHost`
   * count.
   */
  constructor(isInHost: () => boolean) {
    this.#isInHost = isInHost;
  }

  receive(signal: Signal): void {
    if (signal.tag === 'loginRefused') this.refusedLogins[signal.credential]++;
    else if (signal.tag === 'backupSaved') this.backupAtMs = Date.now();
    else if (signal.tag === 'requestBegan') {
      this.#isCounted = signal.isOnLeader || this.#isInHost();
      this.#result = undefined;
      // An abort skips `requestEnded`. The leader then begins the request again, to fail it without running it.
      if (!(this.#isUnfinished && signal.isOnLeader)) this.#beganAtMs = nowMs();
      this.#isUnfinished = signal.isOnLeader;
    } else if (!this.#isCounted) return;
    else if (signal.tag === 'requestResult') this.#result = signal;
    else this.#count();
  }

  #count(): void {
    this.#isUnfinished = false;
    if (this.#result === undefined) return;
    const { name, outcome } = this.#result;
    const counts = this.requests.get(name) ?? {
      outcomes: { ok: 0, refused: 0, failed: 0 },
      durations: new Durations(),
    };
    this.requests.set(name, counts);
    counts.outcomes[outcome]++;
    counts.durations.add(nowMs() - this.#beganAtMs);
  }
}
