/**
 * A probe is a small request that follows large ones through a log. If it is answered before them, they or their
 * replies were lost. Until then, a copy would only compete with the original for the servers' links.
 */

/** The answer to a probe may overtake an earlier reply by this much. */
export const probeReorderMs = 20;

/** The probe to one log. `P` is a pending request. */
export class Probe<P extends object> {
  readonly #drawToken: () => number;
  #token: number | undefined;
  /** The requests that were sent before the first copy of the current probe. */
  #covered = new WeakSet<P>();
  readonly #lost = new WeakSet<P>();

  constructor(drawToken: () => number) {
    this.#drawToken = drawToken;
  }

  /** The token of the probe that has no answer yet, if any. */
  get token(): number | undefined {
    return this.#token;
  }

  /** `request` is being sent, so earlier probes say nothing about it. */
  sent(request: P): void {
    this.#covered.delete(request);
    this.#lost.delete(request);
  }

  isLost(request: P): boolean {
    return this.#lost.has(request);
  }

  /** The token of the probe to send now. An unanswered probe is repeated. */
  tokenFor(inFlight: readonly P[]): number {
    if (this.#token === undefined) this.#covered = new WeakSet(inFlight);
    this.#token ??= this.#drawToken();
    return this.#token;
  }

  /** Handles an answer, and returns the requests among `inFlight` that it shows to be lost. */
  answered(token: number, inFlight: readonly P[]): readonly P[] {
    if (token !== this.#token) return [];
    this.#token = undefined;
    const lost = inFlight.filter((request) => this.#covered.has(request));
    for (const request of lost) this.#lost.add(request);
    return lost;
  }
}
