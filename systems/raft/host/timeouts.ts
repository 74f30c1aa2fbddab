/**
 * Stretches the election timeout while disks are slow (README.md, "What the host adds"). Votes, heartbeats and
 * acknowledgments wait for syncs, so with a fixed timeout no election would end. The protocol lets a host run any
 * timer late, so this needs no protocol state.
 */
import type { EndPoint } from '../../../src/host/index.js';
import { type CoreParameters, lagTimeoutsMax, stretchFactors } from '../shared/core.js';

/** What the rule reads of a server. */
interface Server {
  readonly now: number;
  readonly role: string;
  readonly leader: EndPoint | null;
  readonly lead: { readonly peers: readonly { readonly address: EndPoint }[] } | null;
  readonly links?: { isBusy?(peer: EndPoint): boolean } | undefined;
  readonly heardMs: number;
  readonly busyUntilMs: number;
  readonly parameters: CoreParameters;
  readonly io: { readonly syncMs?: (() => number) | undefined } | undefined;
}

/** A follower's latest answers that came without a gap, and the gap before them. */
interface Burst {
  readonly gapMs: number;
  readonly firstMs: number;
  lastMs: number;
}

/** A peer's delay counts for this many times its own length. */
const memoryFactor = 16;

/** Measures how slow a server and its peers are. On quick disks, every timer runs when the protocol allows it. */
export class Timeouts {
  readonly #server: Server;
  readonly #bursts = new Map<EndPoint, Burst>();
  /** The longest recent delay of a peer. The server's own disk may be the only quick one. */
  #lag = { ms: 0, atMs: 0 };

  constructor(server: Server) {
    this.#server = server;
  }

  /** When to look again at a timer of `waitMs` that started at `heardMs`. It has expired if that time has come. */
  dueMs(waitMs: number): number {
    const { now, heardMs, busyUntilMs, parameters } = this.#server;
    const plainMs = Math.max(heardMs + waitMs, busyUntilMs);
    if (now < plainMs) return plainMs;
    if (this.#awaitsBusyNode) return now + parameters.heartbeatPeriodMs;
    const laterMs = heardMs + Math.floor((waitMs * this.stretchedMs()) / parameters.electionTimeoutMs);
    // A disk that recovers does not wake the host.
    return now < laterMs ? Math.min(laterMs, now + parameters.heartbeatPeriodMs) : plainMs;
  }

  /** A vote has arrived, in whatever term, for a request of `sentMs`. */
  onVote(sentMs: number): void {
    const { now, leader } = this.#server;
    if (leader === null) this.#observe(now - sentMs);
  }

  onElected(): void {
    this.#bursts.clear();
  }

  /** A follower has answered this leader. One that has a slow disk answers in bursts, one for each sync. */
  onAnswer(follower: EndPoint): void {
    const { now, parameters } = this.#server;
    const burst = this.#bursts.get(follower);
    const gapMs = burst === undefined ? 0 : now - burst.lastMs;
    if (burst !== undefined && gapMs <= 2 * parameters.heartbeatPeriodMs) {
      burst.lastMs = now;
      return;
    }
    // A single gap may be a restart or a partition, so only two in a row count.
    if (burst !== undefined && burst.lastMs - burst.firstMs < gapMs) this.#observe(Math.min(gapMs, burst.gapMs));
    this.#bursts.set(follower, { gapMs, firstMs: now, lastMs: now });
  }

  /** The election timeout that the measured delays call for. It has no effect below the configured one. */
  stretchedMs(): number {
    const { now, role, leader, io, parameters } = this.#server;
    const syncMs = Math.min(io?.syncMs?.() ?? 0, lagTimeoutsMax * parameters.electionTimeoutMs);
    // This timer decides how long a failover takes, so a peer's delay must not stretch it.
    if (role === 'follower' && leader !== null) return stretchFactors.following * syncMs;
    const lagMs = now - this.#lag.atMs < memoryFactor * this.#lag.ms ? this.#lag.ms : 0;
    return Math.max(stretchFactors.electing * syncMs, stretchFactors.lag * lagMs);
  }

  /** A follower waits for its leader, and the leader for its followers. */
  get #awaitsBusyNode(): boolean {
    const { lead, leader, links } = this.#server;
    if (lead !== null) return lead.peers.some(({ address }) => links?.isBusy?.(address) === true);
    return leader !== null && links?.isBusy?.(leader) === true;
  }

  #observe(ms: number): void {
    const { now, parameters } = this.#server;
    if (ms > lagTimeoutsMax * parameters.electionTimeoutMs) return;
    const isOld = now - this.#lag.atMs > (memoryFactor / 2) * this.#lag.ms;
    if (ms >= this.#lag.ms || isOld) this.#lag = { ms, atMs: now };
  }
}
