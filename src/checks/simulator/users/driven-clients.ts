/** Drives production client state machines with the simulated clock and network. */
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import type { ClientIo } from '../simulated-system.js';

/** A client as a deterministic state machine. */
export interface DrivenClient<M> {
  /** When `onTime` wants to be called; `Infinity` while it waits for nothing. */
  readonly wakeAtMs: number;
  onPacket(source: EndPoint, message: M, nowMs: number): void;
  onTime(nowMs: number): void;
}

/** The clients of one machine. They share an address, so each receives every packet. */
export class DrivenClients<M> {
  readonly #io: ClientIo<M>;
  readonly #clients: () => readonly DrivenClient<M>[];
  #wakeAtMs = Infinity;

  /** `clients` returns the current clients. */
  constructor(io: ClientIo<M>, clients: () => readonly DrivenClient<M>[]) {
    this.#io = io;
    this.#clients = clients;
  }

  /** Hands a packet to all clients. */
  receive({ source, message }: Packet<M>): void {
    const nowMs = this.#io.nowMs();
    for (const client of this.#clients()) {
      client.onPacket(source, message, nowMs);
      this.wake(client);
    }
  }

  /** Call after submitting a request to `client`, whose wake-up time may now be earlier. */
  wake(client: DrivenClient<M>): void {
    const atMs = client.wakeAtMs;
    if (atMs >= this.#wakeAtMs) return;
    this.#wakeAtMs = atMs;
    this.#io.after(Math.max(1, atMs - this.#io.nowMs()), () => {
      // Ignore this timer if an earlier wake-up has superseded it.
      if (this.#wakeAtMs === atMs) this.#onTime();
    });
  }

  #onTime(): void {
    this.#wakeAtMs = Infinity;
    const nowMs = this.#io.nowMs();
    for (const client of this.#clients()) {
      if (nowMs >= client.wakeAtMs) client.onTime(nowMs);
      this.wake(client);
    }
  }
}
