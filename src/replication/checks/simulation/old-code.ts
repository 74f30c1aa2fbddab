/**
 * Checks that a deployment is not undone: old code produces no effect after new code, while its node knows of a ready
 * member with the new code. Only a transfer of leadership that the host refuses, or does not finish, excuses that.
 */
import type { ServicePorts } from '../../../refinement/service-control.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { announcementCodec } from '../../effects/peers.js';
import type { Store } from '../../effects/store.js';

/** In periods of the node: how long an announcement certainly counts, and how long a leader must try to hand over. */
const periods = { fresh: 10, handOver: 45 } as const;

type Ports = Pick<ServicePorts<never>, 'me' | 'build' | 'timers' | 'periodMs' | 'health'>;

/** Follows one node while it runs one build. */
export class OldCodeCheck {
  readonly #ports: Ports;
  readonly #ready = new Map<EndPoint, { readonly build: number; readonly atMs: number }>();
  readonly #memberSinceMs = new Map<EndPoint, number>();
  #triesSinceMs = Infinity;
  #wasRefused = false;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** The node has received a message of the control channel. */
  received(source: EndPoint, bytes: Uint8Array): void {
    const { timers, periodMs } = this.#ports;
    const decoded = announcementCodec.decode(bytes);
    if (E.isLeft(decoded)) return;
    const { build, isReady } = decoded.right;
    if (isReady && this.#isMember(source)) this.#ready.set(source, { build, atMs: timers.nowMs() });
    else this.#ready.delete(source);
    // The evaluator learns the members once per period, and has ignored a non-member until then.
    if (!this.#memberSinceMs.has(source) && this.#isMember(source)) this.#memberSinceMs.set(source, timers.nowMs());
    if (timers.nowMs() - (this.#memberSinceMs.get(source) ?? Infinity) < 2 * periodMs) this.#ready.delete(source);
  }

  /** The node has asked its host to transfer its leadership. */
  handsOver(isAccepted: boolean): void {
    this.#triesSinceMs = Math.min(this.#triesSinceMs, this.#ports.timers.nowMs());
    this.#wasRefused = !isAccepted;
  }

  /** The node is about to log the first link of its chain, which begins at `store`. */
  takesOver({ code }: Store): Check {
    const { me, build, timers, periodMs } = this.#ports;
    const logged = code?.builds.at(-1);
    if (logged === undefined || logged === build.id || (code?.sinceMs ?? 0) <= build.sinceMs) return holds;
    if (this.#wasRefused || timers.nowMs() - this.#triesSinceMs >= periods.handOver * periodMs) return holds;
    const ready = [...this.#ready]
      .filter(([peer, { build }]) => build === logged && this.#isMember(peer))
      .filter(([, { atMs }]) => timers.nowMs() - atMs <= periods.fresh * periodMs)
      .map(([peer]) => peer);
    const rule = 'no reply of old code follows one of new code, while a node with the new code is ready';
    return ready.length === 0 ? holds : violated('INVARIANT', rule, { leader: me, old: build.id, new: logged, ready });
  }

  #isMember(peer: EndPoint): boolean {
    return this.#ports.health()?.members?.includes(peer) === true;
  }
}
