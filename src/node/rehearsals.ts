/**
 * Remembers which calls of a service this node has had to abort. The memory is the node's own, so it outlives a
 * leadership: a leader that was deposed during a rehearsal logs the verdict when it leads again, and until then keeps
 * the request from its log. Each member thus pays for a bad request at most once.
 */
import type { AbortCause, CallLimiter, Rehearser, UserCall } from '../refinement/call-limiter.js';
import { E } from '../spec/prelude.js';

/** How long a verdict holds. The state may have been repaired by then, so the call gets another rehearsal. */
export const firstVerdictMs = 60_000;

/** Each further abort of a call doubles that time, because its rehearsal stalls the node. */
const verdictMsMax = 3_600_000;

const verdictsMax = 1024;

interface Verdict {
  readonly cause: AbortCause;
  readonly lastsMs: number;
  readonly untilMs: number;
}

export class Rehearsals implements Rehearser {
  readonly #limiter: CallLimiter;
  readonly #nowMs: () => number;
  readonly #verdicts = new Map<string, Verdict>();

  constructor(limiter: CallLimiter, nowMs: () => number) {
    this.#limiter = limiter;
    this.#nowMs = nowMs;
  }

  verdictOn(key: string, logged?: AbortCause): AbortCause | undefined {
    const known = this.#verdicts.get(key);
    if (known !== undefined) return this.#nowMs() < known.untilMs ? known.cause : undefined;
    const cause = this.#limiter.crashOf(key) ?? logged;
    if (cause !== undefined) this.convict(key, cause);
    return cause;
  }

  awaitsRepetition(key: string): boolean {
    return this.#limiter.awaitsRepetition(key);
  }

  run<A>(call: UserCall, work: () => A): A {
    const result = this.#limiter.run(call, work);
    // The verdict stays until the log has dropped it too. Otherwise a retry would adopt it from there again.
    const known = this.#verdicts.get(call.key);
    if (known !== undefined) this.#verdicts.set(call.key, { ...known, lastsMs: firstVerdictMs / 2 });
    return result;
  }

  attempt<A>(work: () => A): E.Either<AbortCause, A> {
    const outcome = this.#limiter.attempt(work);
    if (E.isRight(outcome)) return outcome;
    this.convict(outcome.left.call.key, outcome.left.cause);
    return E.left(outcome.left.cause);
  }

  convict(key: string, cause: AbortCause): void {
    const before = this.#verdicts.get(key);
    const lastsMs = before === undefined ? firstVerdictMs : Math.min(2 * before.lastsMs, verdictMsMax);
    this.#verdicts.delete(key);
    this.#verdicts.set(key, { cause, lastsMs, untilMs: this.#nowMs() + lastsMs });
    if (this.#verdicts.size > verdictsMax) this.#verdicts.delete(this.#verdicts.keys().next().value as string);
  }
}
