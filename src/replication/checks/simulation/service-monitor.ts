/**
 * Checks a service's time, timers and versions in a simulated cluster. It executes the log on a reference service, and
 * compares each timer with simulated real time.
 */

import { roundingMsMax } from '../../../checks/simulator/checkers/acknowledged-keys.js';
import { followedBy, type Progress } from '../../../checks/simulator/checkers/progress.js';
import type { ClientIo, ClientProgram, SimulatedCluster } from '../../../checks/simulator/simulated-system.js';
import type { Random } from '../../../platform/random.js';
import { equalValues, showValue } from '../../../refinement/values/index.js';
import { type Definition, type Executed, versionsOf } from '../../../services/definition.js';
import { ReferenceService } from '../../../services/reference.js';
import { violationUnder } from '../../../services/trial.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import { E } from '../../../spec/prelude.js';
import { batchIn } from '../../protocol/machine.js';
import type { ServiceReplica } from '../../protocol/state.js';
import { folded, foldOfNothing, type Taken } from '../../refinement/history/fold.js';
import type { ServiceTypes } from '../../refinement/types.js';
import { controlOf } from '../../service/control.js';
import { requestOf, timersPerTickMax } from '../../service/execution.js';
import { managed } from '../../service/state.js';
import type { Configuration } from '../../shared/configuration.js';
import { applicationTime, managedVersion, type ServiceMessage, versionOf } from '../../shared/messages.js';
import { operationsIn, requestName } from '../../spec.js';
import type { LoneTimers } from './lone-timers.js';

/** After the faults heal, an idle cluster must fire the timers that are due within this time. */
const awaitedMs = 1500;

class ServiceMonitor {
  readonly counts: Record<string, number> = {};
  readonly #configuration: Configuration;
  readonly #latest: Definition;
  readonly #reference: ReferenceService;
  #fold: ReturnType<typeof foldOfNothing>;
  #opn = 0;
  #realMs = (): number => 0;
  /** When each request was first sent, in real time. */
  readonly #sentMs = new Map<string, number>();
  /** The real time before which each pending timer must not fire, by key. */
  readonly #notBeforeMs = new Map<string, number>();
  #earliest = { key: '', earlyByMs: 0 };
  #verdict: Check = holds;

  constructor(configuration: Configuration, latest: Definition) {
    this.#configuration = configuration;
    this.#latest = latest;
    this.#reference = new ReferenceService(versionsOf(latest)[0]);
    this.#fold = foldOfNothing(configuration);
  }

  get hasTimers(): boolean {
    return this.#reference.timers.length > 0;
  }

  /** Wraps `client` to record when it first sends each request. */
  watched(client: ClientProgram<ServiceMessage>): ClientProgram<ServiceMessage> {
    const timing = (io: ClientIo<ServiceMessage>): ClientIo<ServiceMessage> => ({
      ...io,
      send: (target, m) => {
        const name = m.tag === 'request' ? requestName(m.session, m.seqno) : undefined;
        if (name !== undefined && !this.#sentMs.has(name)) this.#sentMs.set(name, io.nowMs());
        this.#realMs = io.nowMs;
        return io.send(target, m);
      },
    });
    return { ...client, start: (io) => client.start(timing(io)), receive: (packet) => client.receive(packet) };
  }

  stepped({ executor: { decided, opsComplete } }: ServiceReplica, after: ServiceReplica): void {
    if (decided === null || opsComplete !== this.#opn || after.executor.opsComplete === opsComplete) return;
    const { fold, taken } = folded(this.#configuration, this.#fold, this.#opn++, decided.batch);
    this.#fold = fold;
    // Before protocol version 3, a failover can move the application's time ahead.
    if (batchIn(decided.batch).measured === undefined) this.#notBeforeMs.clear();
    for (const one of taken) if (E.isRight(this.#verdict)) this.#follow(one, applicationTime(fold));
  }

  /** `clockGainMs` bounds the time that the nodes' clocks have gained. */
  judge(clockGainMs: number): Check {
    if (E.isLeft(this.#verdict) || this.#earliest.earlyByMs <= clockGainMs + roundingMsMax) return this.#verdict;
    return violated('INVARIANT', 'no timer fires early', { ...this.#earliest, clockGainMs });
  }

  /** The timers that are due soon fire, and the service reaches its latest version. */
  settled(): Progress {
    const reference = this.#reference;
    const protocolVersion = versionOf(this.#fold.membership);
    const untilMs = protocolVersion >= 2 ? applicationTime(this.#fold) + awaitedMs : 0;
    const awaited = new Set(reference.timers.filter(({ dueMs }) => dueMs < untilMs));
    const waitingFor = (): readonly string[] => [
      ...reference.timers.filter((timer) => awaited.has(timer)).map(({ key }) => `the timer "${key}" to fire`),
      ...(protocolVersion >= managedVersion && reference.service !== this.#latest ? ['the service to switch'] : []),
    ];
    const reached = (): boolean => E.isLeft(this.#verdict) || waitingFor().length === 0;
    return { withinSteps: Infinity, withinMs: 20_000, reached, waitingFor };
  }

  #follow({ step, app }: Taken, nowMs: number): void {
    const reference = this.#reference;
    if (step.tag === 'tick') this.#tick(nowMs);
    // A switch to version 0 starts or ends the confirmation of results.
    else if (step.tag === 'upgrade' && step.command === 'switch' && step.values?.[0] !== 0) this.#switch(nowMs);
    else if (step.tag !== 'execute') return;
    else
      for (const operation of operationsIn(step.value)) {
        const request = requestOf(reference.service, operation);
        const sentMs = this.#sentMs.get(requestName(step.session, step.seqno));
        if (E.isRight(request)) this.#executed(reference.execute(request.right, nowMs), sentMs);
      }
    const { version, state, timers } = managed(app, reference.service.version);
    const found = { version, state, timers: [...timers.queue.values()] };
    const expected = { version: reference.service.version, state: reference.state, timers: reference.timers };
    if (E.isLeft(this.#verdict) || equalValues(found, expected)) return;
    const rule = "a service gets the log's time, fires each timer once when it is due, and migrates once";
    this.#verdict = violated('INVARIANT', rule, {
      step: step.tag,
      expected: showValue(expected),
      found: showValue(found),
    });
  }

  #tick(nowMs: number): void {
    for (let fired = 0; fired < timersPerTickMax; fired++) {
      const timer = this.#reference.timers.find(({ dueMs }) => dueMs < nowMs);
      if (timer === undefined) return;
      const notBeforeMs = this.#notBeforeMs.get(timer.key) ?? -Infinity;
      const earlyByMs = notBeforeMs - this.#realMs();
      if (earlyByMs > this.#earliest.earlyByMs) this.#earliest = { key: timer.key, earlyByMs };
      this.#executed(this.#reference.fire(timer, nowMs), notBeforeMs);
      this.#count('timer fired');
    }
  }

  #switch(nowMs: number): void {
    for (const next of versionsOf(this.#latest)) {
      if (next.previous !== this.#reference.service || E.isLeft(this.#verdict)) continue;
      this.#executed(this.#reference.switchTo(next, nowMs), -Infinity, true);
      this.#count(`switch to version ${next.version} of the service`);
    }
  }

  /**
   * Checks an execution, and records the earliest firing time of each timer that it set. `sinceMs` is a lower bound on
   * the real time of the execution.
   */
  #executed(executed: Executed, sinceMs = -Infinity, isMigration = false): void {
    for (const { key, timer } of executed.timerChanges ?? [])
      this.#notBeforeMs.set(key, sinceMs + (timer?.afterMs ?? 0));
    const violation = violationUnder(this.#latest, this.#reference.service, executed, isMigration);
    if (violation !== undefined && E.isRight(this.#verdict)) this.#verdict = E.left(violation);
  }

  #count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1;
  }
}

type Cluster = SimulatedCluster<ServiceTypes>;

/**
 * Adds the service monitor to `cluster`. It also injects the command that switches the service's version, because some
 * simulated nodes start without version agreement, and would never issue that command themselves.
 */
export const withServiceMonitor = (
  cluster: Cluster,
  latest: Definition,
  random: Random,
  lone?: LoneTimers,
): Cluster => {
  const { constants, clients, tally, progress, judgeTiming } = cluster;
  const monitor = new ServiceMonitor(constants, latest);
  if (lone !== undefined) lone.isPending = () => monitor.hasTimers;
  let offerChance = random.pick([0.005, 0.02, 0.1]);
  const settled = (): Progress => {
    offerChance = 0.2;
    return monitor.settled();
  };
  return {
    ...cluster,
    clients: clients.map((client) => (client.bind === undefined ? monitor.watched(client) : client)),
    inputAfter: ({ executor: { machine } }) => {
      if (versionOf(machine.membership) < managedVersion || !random.chance(offerChance)) return undefined;
      const service = controlOf(constants.app, machine.app, applicationTime(machine));
      return service !== undefined && service.active < service.supported ? service.switchInput() : undefined;
    },
    tally: {
      observe: (transition, isPartitioned) => {
        tally?.observe(transition, isPartitioned);
        monitor.stepped(transition.before, transition.after);
      },
      counts: () => ({ ...tally?.counts(), ...monitor.counts }),
    },
    judgeTiming: (clockGainMs, runMs) => {
      const verdict = monitor.judge(clockGainMs);
      return E.isLeft(verdict) ? verdict : (judgeTiming?.(clockGainMs, runMs) ?? holds);
    },
    ...(progress && { progress: (healed) => followedBy(progress(healed), settled) }),
  };
};
