/** Keeps a stalled replica from asking for data that is already arriving (README.md, "heartbeat"). */

/** Messages of this size take many datagrams, and arrive in order. */
const largeBytesMin = 16 * 1024;

/** A peer that sends for ever must not prevent catch-up. */
const heldMsMax = 30_000;

/** Volatile state, which only chooses a witness. */
export class Transit {
  readonly #pipelineMax: number;
  #heldSinceMs = Infinity;
  /** The large batches that have arrived during the wait, without ending it. */
  #overtaken = 0;

  constructor(pipelineMax: number) {
    this.#pipelineMax = pipelineMax;
  }

  onWritten({ length }: Uint8Array): void {
    if (length >= largeBytesMin) this.#overtaken++;
  }

  /** Call it at each heartbeat. The awaited data follows at most one pipeline of batches, or else it was lost. */
  holds(isArriving: boolean, nowMs: number): boolean {
    this.#heldSinceMs = Math.min(this.#heldSinceMs, nowMs);
    if (isArriving && this.#overtaken <= this.#pipelineMax && nowMs < this.#heldSinceMs + heldMsMax) return true;
    this.#heldSinceMs = Infinity;
    this.#overtaken = 0;
    return false;
  }
}
