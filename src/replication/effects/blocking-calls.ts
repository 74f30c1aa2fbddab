/**
 * The names whose calls have lately blocked a node where no interrupt reaches it: in a built-in function such as
 * `scryptSync`, in a native addon, or in a system call. No busy note can leave then, so one must precede the call.
 */

/** How long a call of this name has kept its node from sending anything. */
export interface Blocking {
  readonly name: string;
  readonly ms: number;
}

/** A shorter silence fits between two ordinary busy notes. */
export const blockingMsMin = 250;

/** The next call may take this much longer. The peers wait as long if the node crashes during it. */
const margin = { factor: 3, msMax: 5000 } as const;

/** A pause of the whole process looks like a blocking call, so a name is forgotten after so many quick calls. */
const quickCallsMax = 100;

export class BlockingCalls {
  readonly #known = new Map<string, { readonly ms: number; quickCalls: number }>();

  /** For how long the peers should wait during a call of `name`; 0 if ordinary busy notes will do. */
  waitMsFor(name: string): number {
    const ms = this.#known.get(name)?.ms ?? 0;
    return Math.ceil(Math.min(margin.factor * ms, ms + margin.msMax));
  }

  /** Records the longest silence during a call on this node or on a peer. */
  note({ name, ms }: Blocking): void {
    const known = this.#known.get(name);
    if (ms >= blockingMsMin) this.#known.set(name, { ms: Math.max(ms, (known?.ms ?? 0) / 2), quickCalls: 0 });
    else if (known !== undefined && ++known.quickCalls >= quickCallsMax) this.#known.delete(name);
  }
}
