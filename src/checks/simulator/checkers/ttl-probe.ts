/**
 * Checks TTLs against simulated time, which the spec and the linearizability checker do not model. One user sets keys
 * that no other client writes, and keeps reading their remaining TTL (docs/nodes.md).
 */

import type { Random } from '../../../platform/random.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import type { Ending, UserHabits } from '../users/simulated-users.js';
import type { AcknowledgedKeys } from './acknowledged-keys.js';

/** With `ttlMs`, it sets the key if that is absent. Without, it reads the remaining TTL. */
export interface ProbeRequest {
  readonly key: string;
  readonly ttlMs?: number;
}

/** `undefined`: the request failed. `leftMs` is null for an absent key, and `Infinity` for a key without a TTL. */
export type ProbeReply = { readonly leftMs: number | null } | 'set' | undefined;

/** The habits of the probe's user. */
export const probeHabits: UserHabits = {
  users: 1,
  startMsMax: 10,
  thinkMsMax: 60,
  timeoutMs: Infinity,
  unknownMax: Infinity,
  requestsMax: Infinity,
  changeShare: 0,
};

interface ProbedKey {
  readonly key: string;
  readonly ttlMs: number;
  /** The key's current TTL cannot have started before this time. */
  sinceMs: number;
  isSet: boolean;
  /** Whether a request to set it was sent before TTLs were exact. */
  isInexact?: boolean;
}

interface Reading {
  readonly key: string;
  readonly ttlMs: number;
  readonly leftMs: number;
  /** An upper bound of the time since the key was set. */
  readonly elapsedMs: number;
  readonly isInexact: boolean;
}

/** The probe's last request sets this key and abandons it, so only background removal can free it. */
export const abandonedKey = 'b-';

/** Keys that the probe writes once each, spread among those of the other clients, for restores to find. */
const markers = Array.from({ length: 16 }, (_, i) => `k${String((i * 7) % 16).padStart(2, '0')}*`);

/** Chooses the requests of one user, and judges the replies. */
export class TtlProbe {
  readonly #long: ProbedKey = { key: 'a+', ttlMs: 600_000, sinceMs: 0, isSet: false };
  readonly #short: ProbedKey = { key: 'k05+', ttlMs: 300, sinceMs: 0, isSet: false };
  readonly #readings: Reading[] = [];
  #phase: 'probing' | 'awaiting expiry' | 'last reading' | 'abandoning' | 'done' = 'probing';

  readonly #acknowledged: AcknowledgedKeys | undefined;
  #markersSent = 0;

  /** With `acknowledged`, the probe reports its replies there, and writes further keys. */
  constructor(acknowledged?: AcknowledgedKeys) {
    this.#acknowledged = acknowledged;
  }

  /** The next request. */
  next(random: Random): ProbeRequest {
    if (this.#phase === 'abandoning' || this.#phase === 'done') return { key: abandonedKey, ttlMs: 200 };
    const mayMark = this.#acknowledged?.isExact && this.#phase === 'probing' && this.#markersSent < markers.length;
    if (mayMark && (this.#markersSent === 0 || random.chance(0.3)))
      return { key: markers[this.#markersSent++] as string, ttlMs: this.#long.ttlMs };
    const isLong = this.#phase === 'last reading' || (this.#phase === 'probing' && random.chance(0.5));
    const probed = isLong ? this.#long : this.#short;
    const { key, ttlMs, isSet } = probed;
    if (!isSet && !this.#acknowledged?.isExact) probed.isInexact = true;
    return isSet ? { key } : { key, ttlMs };
  }

  /** Records the reply to a request. The user keeps sending requests until the result is `answered`. */
  settled({ key }: ProbeRequest, reply: ProbeReply, askedMs: number, nowMs: number): Ending {
    if (reply === undefined) return 'not executed';
    if (markers.includes(key)) {
      this.#acknowledged?.saw(key, this.#long.ttlMs, askedMs, nowMs);
      return 'not executed';
    }
    const probed = [this.#long, this.#short].find((one) => one.key === key);
    if (probed === undefined) this.#phase = 'done';
    else if (reply === 'set') probed.isSet = true;
    else this.#read(probed, reply.leftMs, askedMs, nowMs);
    return this.#phase === 'done' ? 'answered' : 'not executed';
  }

  #read(probed: ProbedKey, leftMs: number | null, askedMs: number, nowMs: number): void {
    const { key, ttlMs, sinceMs, isInexact = false } = probed;
    this.#acknowledged?.saw(key, leftMs, askedMs, nowMs);
    this.#readings.push({ key, ttlMs, leftMs: leftMs ?? 0, elapsedMs: nowMs - sinceMs, isInexact });
    if (this.#phase === 'last reading' && probed === this.#long) this.#phase = 'abandoning';
    if (leftMs !== null) return;
    probed.isSet = false;
    probed.isInexact = false;
    probed.sinceMs = askedMs;
    if (this.#phase === 'awaiting expiry' && probed === this.#short) this.#phase = 'last reading';
  }

  /** Called when the faults heal. The probe must then see its short-lived key expire before it can finish. */
  comeToRest(): void {
    this.#phase = 'awaiting expiry';
  }

  get rests(): boolean {
    return this.#phase === 'done';
  }

  toString(): string {
    return this.#phase === 'awaiting expiry' ? `a TTL of ${this.#short.ttlMs} ms to end` : 'a reply to the TTL probe';
  }

  /**
   * Checks that no TTL exceeded its initial value, or ran more than `baseMs` ahead of simulated time. One that was set
   * before TTLs were exact may lose another `inexactMs`.
   */
  judge(baseMs: number, inexactMs = 0): Check {
    for (const { isInexact, ...reading } of this.#readings) {
      const { ttlMs, leftMs, elapsedMs } = reading;
      const toleranceMs = baseMs + (isInexact ? inexactMs : 0);
      if (leftMs > ttlMs || leftMs < ttlMs - elapsedMs - toleranceMs)
        return violated('TTL_WRONG', 'a TTL neither ends early nor grows', { ...reading, toleranceMs });
    }
    return holds;
  }
}
