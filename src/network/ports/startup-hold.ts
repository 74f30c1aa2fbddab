/**
 * Holds back the clients of a gateway whose node is still starting. Clients do not repeat a write that a server has
 * refused, so a gateway that answered too early would fail writes that another node, or this one later, could serve.
 */

/** Clients that may wait on one port. Further ones are refused at once. */
export const heldClientsMax = 1024;

/** Learns, once, whether the gateway serves now. Otherwise the client must be refused. */
type Resume = (isServing: boolean) => void;

/** The waiting clients of one port. */
export class StartupHold {
  readonly #waiting = new Set<Resume>();
  #isServing: boolean | undefined;

  /** True until `end`. */
  get isHolding(): boolean {
    return this.#isServing === undefined;
  }

  /** Waits for at most `msMax`, and may call `resume` at once. Returns a function that abandons the wait. */
  wait(msMax: number, resume: Resume): () => void {
    if (!this.isHolding || this.#waiting.size >= heldClientsMax) {
      resume(this.#isServing === true);
      return () => undefined;
    }
    const abandon = (): void => {
      clearTimeout(timer);
      this.#waiting.delete(end);
    };
    const end: Resume = (isServing) => {
      abandon();
      resume(isServing);
    };
    const timer = setTimeout(end, msMax, false).unref();
    this.#waiting.add(end);
    return abandon;
  }

  /** Resumes all clients in the order of their arrival. Only the first call has an effect. */
  end(outcome: 'serving' | 'refusing'): void {
    this.#isServing ??= outcome === 'serving';
    for (const end of this.#waiting) end(this.#isServing);
  }
}
