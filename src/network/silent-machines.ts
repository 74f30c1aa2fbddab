/**
 * Keeps machines that do not answer from filling a socket's send buffer. Linux holds the datagrams for a neighbor that
 * ignores ARP for three seconds, and charges them to the socket. A full buffer then blocks every other destination.
 *
 * Silence alone is no reason to drop a datagram, because some protocols send in only one direction. The kernel must
 * also report a backlog.
 */
import type { SendBacklog } from './send-backlog.js';

/** A machine is silent if nothing has arrived from it for this long. */
const silentMs = 1000;

/** A machine may be silent only because nobody asked it anything. This much always leaves, to give it a chance. */
const graceBytes = 32 * 1024;

/** One datagram in this period always leaves, so that a machine that has returned can answer. */
const probePeriodMs = 500;

/**
 * The share of the buffer for datagrams to silent machines. With the exceptions above it must stay below a half,
 * because Linux wakes a blocked sender only then.
 */
const bufferShare = 1 / 8;

/** The least time between two readings of a backlog that leaves little or no room. */
const readingPeriodMs = 20;

/** The bytes that may leave before the next attempt, if the kernel reports nothing. */
const unknownRoomBytes = 1024 * 1024;

/** A flood of addresses clears the table instead of growing it. */
const machinesMax = 16_384;

/** About what the kernel charges for a datagram, whose memory it rounds up to a power of two. */
const chargeOf = (bytes: number): number => 1024 + 2 * bytes;

interface Machine {
  heardMs: number;
  /** The charge of the datagrams that have left during its silence. */
  unansweredBytes: number;
  sentMs: number;
}

/** The destinations of one socket, by IP address. */
export class SilentMachines {
  readonly #nowMs: () => number;
  readonly #backlog: () => SendBacklog | undefined;
  readonly #machines = new Map<string, Machine>();
  /** What silent machines may be sent before the backlog is read again. */
  #roomBytes = 0;
  #fullAtMs = -Infinity;

  constructor(nowMs: () => number, backlog: () => SendBacklog | undefined) {
    this.#nowMs = nowMs;
    this.#backlog = backlog;
  }

  onDatagram(address: string): void {
    const machine = this.#machines.get(address);
    if (machine === undefined) return;
    machine.heardMs = this.#nowMs();
    machine.unansweredBytes = 0;
  }

  /** Whether a datagram of `bytes` may leave now. If so, it is counted. */
  admits(address: string, bytes: number): boolean {
    const machine = this.#machines.get(address) ?? this.#add(address);
    const nowMs = this.#nowMs();
    if (nowMs - machine.heardMs < silentMs) return true;
    const isExempt = machine.unansweredBytes < graceBytes || nowMs - machine.sentMs >= probePeriodMs;
    if (!isExempt && !this.#hasRoom(nowMs)) return false;
    machine.unansweredBytes += chargeOf(bytes);
    machine.sentMs = nowMs;
    this.#roomBytes -= chargeOf(bytes);
    return true;
  }

  #hasRoom(nowMs: number): boolean {
    if (this.#roomBytes > 0) return true;
    if (nowMs - this.#fullAtMs < readingPeriodMs) return false;
    const backlog = this.#backlog();
    this.#roomBytes =
      backlog === undefined ? unknownRoomBytes : bufferShare * backlog.bufferBytes - backlog.queuedBytes;
    if (this.#roomBytes < graceBytes / 4) this.#fullAtMs = nowMs;
    return this.#roomBytes > 0;
  }

  #add(address: string): Machine {
    if (this.#machines.size >= machinesMax) this.#machines.clear();
    const machine = { heardMs: -Infinity, unansweredBytes: 0, sentMs: -Infinity };
    this.#machines.set(address, machine);
    return machine;
  }
}
