/** The service's code on one node of a scripted cluster. */
import type { NodeBuild, StartedService } from '../../../refinement/service-control.js';
import type { Definition } from '../../../services/definition.js';
import type { Readings } from '../../../services/readings.js';
import type { ReplicaView, ServiceHooks } from '../../effects/replica-view.js';
import { contentsOf, isStore, type Store } from '../../effects/store.js';
import { SeededRunner } from '../simulation/seeded-runner.js';

export class NodeCode {
  /** Why the last process refused to start with this code. */
  refusal: string | undefined;
  #latest: Definition;
  #build: NodeBuild;
  #process: { readonly service: StartedService; readonly replica: () => ReplicaView } | undefined;
  readonly #readings: () => Readings;

  constructor(latest: Definition, build: NodeBuild, readings: () => Readings) {
    this.#latest = latest;
    this.#build = build;
    this.#readings = readings;
  }

  /** `undefined` unless a process runs it. */
  get service(): StartedService | undefined {
    return this.#process?.service;
  }

  get store(): Store | undefined {
    const app = this.#process?.replica().app;
    return isStore(app) ? app : undefined;
  }

  /** The next process runs this code. */
  install(latest: Definition, build: NodeBuild): void {
    if (build.id === this.#build.id) return;
    this.#latest = latest;
    this.#build = build;
  }

  processEnded(): void {
    this.#process = undefined;
    this.refusal = undefined;
  }

  /** `application`, which runs the code that is installed when a process starts. */
  runBy<A extends ServiceHooks>(application: A): A {
    const hooks: Pick<ServiceHooks, 'problemIn' | 'startService'> = {
      problemIn: (app) => {
        this.refusal = isStore(app) ? this.#runner(() => 0).objection(contentsOf(app)) : undefined;
        return this.refusal;
      },
      startService: (ports, replica) => {
        const runner = this.#runner(ports.timers.nowMs);
        const service = application.startService({ ...ports, build: this.#build }, replica, runner);
        this.#process = { service, replica };
        return service;
      },
    };
    return { ...application, ...hooks };
  }

  #runner(clock: () => number): SeededRunner {
    const parts = { readingsAt: this.#readings, onFailedSwitch: () => undefined };
    return new SeededRunner(this.#latest, this.#build, clock, parts);
  }
}
