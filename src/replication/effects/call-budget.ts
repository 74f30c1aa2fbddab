/** Bounds the time that a node loses to calls that do not return, for each request name. */
import type { AbortCause } from '../../refinement/call-limiter.js';

/** After an abort at the full limit, calls of that name get `suspectScale` of it for this long. */
const suspectMs = 60_000;
const suspectScale = 0.01;

/** The share of the node's time that further aborted calls of a name may take, and how much they may take at once. */
const abortShare = 0.1;
const burstMs = 1000;

/**
 * A name is suspended for this long once two of its calls have ended a process, and twice as long after each further.
 */
const firstSuspensionMs = 60_000;
const suspensionMsMax = 3_600_000;

interface Suspect {
  readonly untilMs: number;
  /** An exit ends a call at once, so a reduced limit would only fail the correct calls that are slow. */
  readonly scale: number;
  cause: AbortCause;
  /** When the time that aborted calls have taken is paid off. */
  paidAtMs: number;
}

/** How a call may run: with a share of the limit on CPU time, or not at all. */
export type Allowance = { readonly scale: number } | { readonly refusedFor: AbortCause };

const fullLimit: Allowance = { scale: 1 };

/** Clients cannot add a name, so the table is as small as the service's declaration. */
export class CallBudget {
  readonly #suspects = new Map<string, Suspect>();
  /** The keys of the calls that have ended a process lately, by name. */
  readonly #crashes = new Map<string, { readonly keys: Set<string>; readonly lastMs: number }>();
  readonly #nowMs: () => number;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  allowanceOf(name: string): Allowance {
    const suspect = this.#suspects.get(name);
    if (suspect === undefined) return fullLimit;
    const nowMs = this.#nowMs();
    if ((suspect.paidAtMs - nowMs) * abortShare > burstMs) return { refusedFor: suspect.cause };
    return nowMs < suspect.untilMs ? { scale: suspect.scale } : fullLimit;
  }

  /**
   * Records an abort of a call that began at `startMs`. Only an abort at the full limit starts a period of suspicion.
   * Otherwise one bad input would keep a slower, correct request of that name from ever getting its full limit again.
   */
  aborted(name: string, cause: AbortCause, startMs: number): void {
    const nowMs = this.#nowMs();
    const suspect = this.#suspects.get(name);
    const scale = cause === 'exit' ? 1 : suspectScale;
    if (suspect === undefined || startMs >= suspect.untilMs || scale < suspect.scale)
      this.#suspects.set(name, { untilMs: nowMs + suspectMs, scale, cause, paidAtMs: suspect?.paidAtMs ?? 0 });
    else {
      suspect.cause = cause;
      suspect.paidAtMs = Math.max(suspect.paidAtMs, startMs) + (nowMs - startMs) / abortShare;
    }
  }

  /**
   * Records that a call has ended the process of some member. A reduced limit would not prevent the next one, so the
   * name is suspended if there has been another such call.
   */
  crashed(name: string, key: string, cause: AbortCause): void {
    const nowMs = this.#nowMs();
    const known = this.#crashes.get(name);
    const { keys } =
      known !== undefined && nowMs < known.lastMs + 2 * suspensionMsMax ? known : { keys: new Set<string>() };
    if (keys.has(key)) return;
    this.#crashes.set(name, { keys: keys.add(key), lastMs: nowMs });
    if (keys.size === 1) return;
    const forMs = Math.min(firstSuspensionMs * 2 ** (keys.size - 2), suspensionMsMax);
    this.#suspects.set(name, { untilMs: 0, scale: 1, cause, paidAtMs: nowMs + forMs + burstMs / abortShare });
  }
}
