/** Runs a client core for the workload with large values. */
import type { ClientEffects, ClientMachine } from '../../../client/session-port.js';
import type { Packet } from '../../../spec/packet.js';
import type { ClientIo, ClientProgram } from '../simulated-system.js';
import type { BulkCall, BulkSession } from './bulk-workload.js';

/** A store's client, with messages `M`, requests `A` and outcomes `O`. */
export interface BulkClientParts<M, A, O> {
  readonly core: (effects: ClientEffects<M, O>, io: ClientIo<M>) => ClientMachine<M, A>;
  readonly request: (key: Uint8Array, value: Uint8Array | undefined) => A;
  readonly isSuccess: (outcome: O) => boolean;
}

/** A gateway runs its sessions' timers this often. */
const tickMs = 10;

/** One session on its own socket. */
export class BulkClient<M, A, O> implements ClientProgram<M>, BulkSession {
  readonly #parts: BulkClientParts<M, A, O>;
  readonly #calls = new Map<number, BulkCall>();
  #running: { readonly io: ClientIo<M>; readonly core: ClientMachine<M, A> } | undefined;

  constructor(parts: BulkClientParts<M, A, O>) {
    this.#parts = parts;
  }

  start(io: ClientIo<M>): void {
    const effects: ClientEffects<M, O> = {
      send: (targets, message) => targets.every((target) => io.send(target, message)),
      settled: (id, outcome) => {
        (this.#calls.get(id) as BulkCall).hasSucceeded = this.#parts.isSuccess(outcome);
        this.#calls.delete(id);
      },
      ...(io.transferMs && { transferMs: io.transferMs }),
    };
    const core = this.#parts.core(effects, io);
    this.#running = { io, core };
    const tick = (): void => {
      core.onTime(io.nowMs());
      io.after(tickMs, tick);
    };
    tick();
  }

  receive({ source, message }: Packet<M>): void {
    this.#running?.core.onPacket(source, message, this.#running.io.nowMs());
  }

  call(key: string, value: Uint8Array | undefined, timeoutMs: number): BulkCall {
    if (this.#running === undefined) throw new Error('a client was called before it started');
    const { io, core } = this.#running;
    const call: BulkCall = {};
    this.#calls.set(
      core.request(io.nowMs(), this.#parts.request(new TextEncoder().encode(key), value), timeoutMs),
      call,
    );
    return call;
  }
}
