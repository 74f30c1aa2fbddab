/**
 * Retries a large request to a replicated group without its value, because the group logs every copy of a request. The
 * probe is an `open`.
 */
import { Probe, probeReorderMs } from '../../../src/client/probe.js';
import type { RetryClock } from '../../../src/client/retry-clock.js';
import { largeRequestBytes } from '../../../src/network/links.js';
import { groupNameOf } from '../../../src/spec/groups.js';
import type { HostDirectory } from './directory.js';
import type { ClientCoreOptions, ClientEffects } from './options.js';
import type { Pending } from './pending.js';
import { messageBytesOf } from './requests.js';

const isLarge = ({ asked }: Pending): boolean => messageBytesOf(asked) > largeRequestBytes;

/** The probes of one client. */
export class LargeValues {
  readonly #options: ClientCoreOptions;
  readonly #clock: RetryClock;
  readonly #directory: HostDirectory;
  readonly #effects: ClientEffects;
  /** By host, for the groups that were sent a large request. */
  readonly #probes = new Map<number, Probe<Pending>>();

  constructor(options: ClientCoreOptions, clock: RetryClock, directory: HostDirectory, effects: ClientEffects) {
    this.#options = options;
    this.#clock = clock;
    this.#directory = directory;
    this.#effects = effects;
  }

  sent(pending: Pending, host: number): void {
    if (!isLarge(pending) || groupNameOf(this.#directory.at(host)) === undefined) return;
    const probe = this.#probes.get(host) ?? new Probe<Pending>(this.#options.nonce);
    this.#probes.set(host, probe);
    probe.sent(pending);
  }

  /** Replaces the due retries of large requests by probes. An ordered session retries all its requests or none. */
  probe(outstanding: readonly Pending[], nowMs: number): void {
    for (const [host, probe] of this.#probes) {
      const large = outstanding.filter((pending) => pending.target === host && isLarge(pending));
      // The group may have left the cluster. Ordinary retries then need time to find the new owner.
      const awaited = large.filter((p) => !probe.isLost(p) && p.deadlineMs - nowMs >= p.timeoutMs / 4);
      const { ordered } = this.#options;
      if (awaited.length === 0 || (ordered && awaited.length < large.length)) continue;
      const due = (ordered ? outstanding : awaited).filter((p) => p.target === host && nowMs >= p.retryAtMs);
      for (const pending of due) this.#clock.backOff(pending, nowMs);
      if (due.length > 0)
        this.#effects.send([this.#directory.at(host)], { tag: 'open', nonce: probe.tokenFor(awaited) });
    }
  }

  /** Handles an `opened`, which may answer a probe. */
  onOpened(host: number, nonce: number, outstanding: readonly Pending[], nowMs: number): void {
    for (const lost of this.#probes.get(host)?.answered(nonce, outstanding) ?? [])
      if (lost.target === host) lost.retryAtMs = this.#clock.after(nowMs, probeReorderMs);
  }
}
