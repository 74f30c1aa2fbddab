/** What a running node does beside its steps: it agrees on a quota, runs a service's code, and compares states. */
import { thrown } from '../../host/main-loop.js';
import type { NodeHealth } from '../../refinement/health.js';
import type { GroupReplica, ReplicaState, RunningService } from '../../refinement/running-service.js';
import type { StartedService } from '../../refinement/service-control.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { baseVersion } from '../../refinement/versions.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { every } from '../environment.js';
import { FirstEntries } from '../first-entries.js';
import { limitUnder, MemoryQuota } from '../memory-quota.js';
import { type NodeServiceParts, startService } from '../node-service.js';
import type { NodeVersions } from '../node-versions.js';
import { Rehearsals } from '../rehearsals.js';
import { StateComparison } from '../state-comparison.js';
import type { NodeContext } from './context.js';
import type { Founding } from './entering.js';

export interface DutyParts<T extends HostTypes> {
  /** The cluster ID. */
  readonly birth: number;
  readonly versions: NodeVersions<T> | undefined;
  readonly founding: Founding | undefined;
  readonly awaitsConfirmation: () => boolean;
  readonly health: () => NodeHealth | undefined;
  readonly service: Omit<NodeServiceParts<T['message']>, 'birth' | 'health' | 'onStep' | 'stopNode'>;
  readonly onStep: (listener: () => void) => void;
}

export class Duties<T extends HostTypes> {
  readonly #context: NodeContext<T>;
  readonly #parts: DutyParts<T>;
  readonly #stops: (() => void)[] = [];
  #quota: MemoryQuota | undefined;
  #service: StartedService<T['message']> | undefined;
  #firstEntries: FirstEntries | undefined;

  constructor(context: NodeContext<T>, parts: DutyParts<T>) {
    this.#context = context;
    this.#parts = parts;
  }

  get quota(): MemoryQuota | undefined {
    return this.#quota;
  }

  get service(): StartedService<T['message']> | undefined {
    return this.#service;
  }

  get isFounding(): boolean {
    return this.#firstEntries?.isPending === true;
  }

  start(): void {
    this.#keepQuota();
    this.#logFirstEntries();
    this.#startService();
    this.#guardService();
    this.#compareGroup();
    this.#reportDiscardedCopies();
  }

  close(): void {
    for (const stop of this.#stops) stop();
    this.#firstEntries?.stop();
    this.#service?.stop();
  }

  #keepQuota(): void {
    const { definition, judge, environment, listener, me, contacts, offer } = this.#context;
    const { transport, timers, askPeriodMs, memoryLimit, control } = environment;
    const { birth, versions, founding, health } = this.#parts;
    const input = definition.versions?.switchover?.quota;
    if (input === undefined || memoryLimit === undefined) return;
    const active = (): number => versions?.status.active ?? 0;
    const quota = new MemoryQuota({
      me,
      birth,
      get limit() {
        return limitUnder(memoryLimit, active());
      },
      peerLimits: founding?.peerLimits,
      health: () => (active() >= input.since ? health() : undefined),
      send: (target, message) => transport.sendAside(target, message),
      offer: (limitBytes) => offer(input.message(limitBytes)),
      joinsVia: () => (judge.standing.isIn ? [] : contacts),
      onStoreTooLarge: listener.onStoreTooLarge,
    });
    this.#quota = control.set('quota', quota);
    this.#stops.push(every(timers, askPeriodMs, () => quota.tick()));
  }

  #logFirstEntries(): void {
    const { definition, environment } = this.#context;
    const { timers, askPeriodMs, afterStep } = environment;
    const { versions, founding, health, awaitsConfirmation, onStep } = this.#parts;
    if (versions === undefined || founding === undefined) return;
    const since = definition.versions?.switchover?.quota?.since ?? Infinity;
    const entries = new FirstEntries({
      timers,
      askPeriodMs,
      afterStep,
      versions,
      isVersionDecided: founding.version !== undefined || versions.proposed === baseVersion,
      quota: this.#quota && { keeper: this.#quota, since },
      health,
      awaitsService: () => awaitsConfirmation() || this.#service?.isStarting === true,
    });
    this.#firstEntries = entries;
    onStep(() => entries.stepped());
  }

  #startService(): void {
    const { environment, isStopped, refused } = this.#context;
    const { birth, health, onStep, service } = this.#parts;
    this.#service = startService(this.#context, {
      ...service,
      birth,
      health,
      onStep,
      stopNode: (reason) => {
        if (!isStopped()) refused(thrown(reason));
      },
    });
    environment.control.set('service', this.#service);
  }

  #guardService(): void {
    const { definition, judge, environment, me, contacts } = this.#context;
    const { transport, shortStart, probes, limiter, timers } = environment;
    const inState = definition.versions?.switchover?.runningService;
    if (inState === undefined || shortStart !== undefined) return;
    const service = (): RunningService<T['message']> | undefined =>
      judge.state === undefined ? definition.runningService?.(judge.host) : inState(judge.state);
    const rehearser = limiter && new Rehearsals(limiter, timers.nowMs);
    transport.inbox.screen = (datum) => {
      const packet = service()?.screen(datum.packet, rehearser);
      if (packet === undefined) return datum;
      probes.onInput?.(packet);
      return { packet, bytes: definition.refinement.codec.encode(packet.message) };
    };
    // The retries of a request that ended the last process have arrived during the recovery.
    if (rehearser !== undefined) transport.inbox.filterQueued();
    const peers = contacts.filter((contact) => contact !== me);
    if (peers.length > 0)
      this.#compare(
        () => service()?.replica,
        () => peers,
      );
  }

  #reportDiscardedCopies(): void {
    const { timers, askPeriodMs } = this.#context.environment;
    const { onCopyDiscarded } = this.#context.listener;
    if (onCopyDiscarded === undefined) return;
    let reported = 0;
    const report = (): void => {
      for (const { number, from, reason } of this.#parts.health()?.discardedCopies ?? []) {
        if (number > reported) onCopyDiscarded(from, reason);
        reported = Math.max(reported, number);
      }
    };
    this.#stops.push(every(timers, askPeriodMs, report));
  }

  #compareGroup(): void {
    const { definition, judge, environment } = this.#context;
    const { groupReplica } = definition;
    if (groupReplica === undefined || environment.shortStart !== undefined) return;
    const replica = (): GroupReplica | undefined => (judge.state === undefined ? undefined : groupReplica(judge.state));
    this.#compare(replica, () => replica()?.peers ?? []);
  }

  #compare(replica: () => ReplicaState | undefined, peersNow: () => readonly EndPoint[]): void {
    const { environment, isStopped, refused } = this.#context;
    const { transport, timers, askPeriodMs, control } = environment;
    const { birth, onStep } = this.#parts;
    const comparison = new StateComparison({
      birth,
      get peers() {
        return peersNow();
      },
      send: (target, message) => transport.sendAside(target, message),
      replica,
    });
    control.set('comparison', comparison);
    onStep(() => comparison.stepped());
    const compare = (): void => {
      const violation = comparison.tick();
      if (violation !== undefined && !isStopped()) refused(violation);
    };
    this.#stops.push(every(timers, askPeriodMs, compare));
  }
}
