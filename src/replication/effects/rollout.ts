/** Decides which node's code runs: when a leader passes its role on, and when it switches to a later version. */
import type { NodeHealth } from '../../refinement/health.js';
import { buildName, misfitWords, type ServicePorts, type ServiceStatus } from '../../refinement/service-control.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { failedTimers } from '../service/timers.js';
import type { Contents, Draft } from './contents.js';
import { consumersOf } from './event-operations.js';
import { activeIn } from './logged-code.js';
import type { Peers } from './peers.js';
import { keysStatusOf } from './room.js';
import type { ServiceRunner } from './service-runner.js';
import type { Store } from './store.js';

/** A tick is 100 ms on a real node. */
const ticks = { handOver: 50, retry: 300, newCluster: 50 } as const;

/** Every probe and every scrape of metrics asks for the status, and one bug can fail all timers. */
const listedTimersMax = 256;

type Ports = Pick<ServicePorts<never>, 'me' | 'build' | 'handOver'>;

export class Rollout {
  readonly #ports: Ports;
  readonly #runner: ServiceRunner;
  readonly #peers: Peers;
  #members: readonly EndPoint[] = [];
  #tick = 0;
  /** When this node first tried to hand over in its present leadership. */
  #handsOverSince: number | undefined;
  /** Why this node's code could not take over at `tick`, from the logged build `from`. */
  #objection: { readonly why: string; readonly tick: number; readonly from: number | undefined } | undefined;
  #failedSwitch: { readonly why: string; readonly tick: number } | undefined;

  constructor(ports: Ports, runner: ServiceRunner, peers: Peers) {
    this.#ports = ports;
    this.#runner = runner;
    this.#peers = peers;
  }

  tick(store: Store, { members = [], joining = [], behind, isStarting }: NodeHealth): void {
    const { me } = this.#ports;
    this.#tick++;
    this.#members = members;
    const isReady = members.includes(me) && behind === undefined && isStarting !== true && this.#mayRun(store);
    this.#peers.tick(
      [...members, ...joining].filter((member) => member !== me),
      isReady,
    );
  }

  resigned(): void {
    this.#handsOverSince = undefined;
  }

  /**
   * Whether this leader may run its code on `tip`. If not, it passes its role on. Old code does so too while a member
   * with the newer build is ready, so that a failover does not undo a deployment.
   */
  mayEvaluate(tip: Contents): boolean {
    const { build, handOver } = this.#ports;
    const logged = tip.code?.builds.at(-1);
    // One build can lack a version on some nodes, if an environment variable selects it.
    if (logged === build.id && E.isRight(activeIn(this.#runner.latest, tip))) return true;
    const isOutdated = logged !== undefined && (tip.code?.sinceMs ?? 0) > build.sinceMs;
    const newer = isOutdated ? this.#peers.ready(logged) : [];
    if (newer.length > 0) {
      this.#handsOverSince ??= this.#tick;
      // That member may be unable to win an election, and the old code is better than none.
      if (this.#tick - this.#handsOverSince < ticks.handOver && handOver(newer)) return false;
    }
    if (this.#mayRun(tip)) {
      const why = this.#runner.objection(tip);
      this.#objection = why === undefined ? undefined : { why, tick: this.#tick, from: logged };
      if (why === undefined) return true;
    }
    const ready = this.#peers.ready();
    if (ready.length > 0) handOver(ready);
    // The old code may break a new invariant after this node has started. Once that code is gone, none other is left.
    const isLast = ready.length === 0 && this.#tick - (this.#objection?.tick ?? this.#tick) >= ticks.handOver;
    return isLast && this.#runner.fitsApartFromInvariants(tip);
  }

  /** `draft` under the latest version, once all members have its code. `isUnused`: no request has executed. */
  switched(draft: Draft, isUnused: boolean): Draft {
    if (draft.version === this.#runner.latest.version || this.#awaited.length > 0) return draft;
    // Requests may have removed the data on which the migration failed.
    if (this.#failedSwitch !== undefined && this.#tick - this.#failedSwitch.tick < ticks.retry) return draft;
    const switched = this.#runner.switched(draft, isUnused);
    this.#failedSwitch = E.isLeft(switched) ? { why: switched.left, tick: this.#tick } : undefined;
    return E.isLeft(switched) ? draft : switched.right;
  }

  /** A new cluster starts at the oldest version. Its first requests wait for the switch, so that old code runs none. */
  delaysFirstRequests({ version }: Contents): boolean {
    if (version === this.#runner.latest.version || this.#failedSwitch !== undefined) return false;
    return this.#tick < ticks.newCluster && !this.#awaited.some((peer) => this.#peers.answers(peer));
  }

  /** `nowMs` is the service's time. */
  statusOf(store: Store, nowMs: number): ServiceStatus {
    const { name, version: supported } = this.#runner.latest;
    const own = this.#ports.build.id;
    const logged = store.code?.builds.at(-1);
    const active = activeIn(this.#runner.latest, store);
    const waitingFor = store.version < supported ? this.#awaited : [];
    const failure = store.version < supported && waitingFor.length === 0 ? this.#failedSwitch?.why : undefined;
    const objection = logged === own ? undefined : this.#objection?.why;
    const failed = failedTimers(store.timers, listedTimersMax).map(({ request, cause, count, dueMs }) => ({
      request: request.tag,
      cause,
      failures: count,
      retryInMs: Math.max(0, dueMs - nowMs),
    }));
    return {
      name,
      active: store.version,
      supported,
      build: logged === undefined ? undefined : buildName(logged),
      pendingBuild: logged === undefined || logged === own ? undefined : buildName(own),
      waitingFor,
      obstacle: E.isLeft(active) ? active.left : (objection ?? failure),
      ...(failure?.startsWith(misfitWords) === false && { mayQuoteData: true }),
      ...(failed.length > 0 && { failedTimers: failed, failedTimerCount: store.timers.failed?.size }),
      ...(store.events?.consumers.size && { consumers: consumersOf(store, nowMs) }),
      ...(store.keys && { idempotencyKeys: keysStatusOf(store.keys, store.limitBytes) }),
    };
  }

  /** False while the last verdict on this node's code stands. The data may have been repaired later on. */
  #mayRun(contents: Contents): boolean {
    if (E.isLeft(activeIn(this.#runner.latest, contents))) return false;
    const objection = this.#objection;
    if (objection === undefined || objection.from !== contents.code?.builds.at(-1)) return true;
    return this.#tick - objection.tick >= ticks.retry;
  }

  /** The nodes that a switch waits for. */
  get #awaited(): readonly EndPoint[] {
    const { differing } = this.#peers;
    const silent = this.#ports.build.isMajorityEnough ? differing.filter((peer) => this.#peers.isSilent(peer)) : [];
    const answering = this.#members.filter((member) => !silent.includes(member));
    return 2 * answering.length > this.#members.length ? differing.filter((peer) => !silent.includes(peer)) : differing;
  }
}
