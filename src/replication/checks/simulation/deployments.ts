/**
 * Rolls out builds of a service in a simulated cluster. Each node has only the builds that it has stored, and every
 * restart deploys the current release. The builds behave alike, so that the other checks still apply, but each one
 * reports when it runs.
 */

import type { Random } from '../../../checks/simulator/random.js';
import type { SimulatedCluster } from '../../../checks/simulator/simulated-system.js';
import type { CodeCheck } from '../../../node/environment.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { Deployment, type DeploymentRecord } from '../../../system/builds/deployment.js';
import type { LoadedBuild } from '../../../system/builds/service-code.js';
import { type AnyService, isService } from '../../../system/service/api.js';
import { type Definition, definitionOf, type RequestDefinition } from '../../../system/service/definition.js';
import type { ServiceReplica } from '../../protocol/state.js';
import type { ServiceTypes } from '../../refinement/types.js';
import { serviceApplication } from '../../service/application.js';
import { isManaged } from '../../service/state.js';
import type { AnyApplication } from '../../shared/application.js';
import { BrokenContract } from '../../shared/contract.js';
import type { RsmSteering } from './steering.js';

type Cluster = SimulatedCluster<ServiceTypes>;

/** A host's data directory. */
interface Machine {
  record: DeploymentRecord;
  readonly stored: Map<number, E.Either<string, LoadedBuild>>;
  /** Until it has caught up, a switch may not wait for it. Its operator then restarts it with that build. */
  isJoining: boolean;
  switches: number;
}

const firstBuild = 1;

class Deployments {
  readonly counts = { 'switch of builds': 0, 'rollback of a build': 0, 'join without an earlier build': 0 };
  readonly #api: AnyService;
  readonly #random: Random;
  readonly #machines = new Map<EndPoint, Machine>();
  /** The build after each number of switches. */
  readonly #history = [firstBuild];
  #release = firstBuild;
  #newest = firstBuild;
  #lastRun: number | undefined;

  constructor(api: AnyService, random: Random) {
    this.#api = api;
    this.#random = random;
  }

  /** The application of a new process, and the check that stores its build. */
  start(host: EndPoint, isEmpty: boolean, userState: () => unknown): readonly [AnyApplication, CodeCheck] {
    const machine = (isEmpty ? undefined : this.#machines.get(host)) ?? this.#newMachine(host);
    const own = machine.record.recent.length === 0 ? (this.#history.at(-1) as number) : this.#nextRelease();
    const application = serviceApplication(this.#api, this.#build(own));
    const code = application.serviceCode();
    const deployment = Object.assign(code.deployment, { own, record: machine.record, isLenient: false });
    code.stored = machine.stored;
    const check: CodeCheck = {
      admit: () => E.right(deployment.start(code.activeIn(userState()), false)),
      commit: () => {
        machine.record = deployment.record;
        this.#store(machine, own);
        for (const id of machine.stored.keys())
          if (!machine.isJoining && !deployment.needed.has(id)) machine.stored.delete(id);
        return E.right(undefined);
      },
    };
    return [this.#checked(application), check];
  }

  stepped(
    host: EndPoint,
    {
      life,
      executor: {
        machine: { app, membership },
      },
    }: ServiceReplica,
  ): void {
    const machine = this.#machines.get(host);
    if (machine === undefined) return;
    const { build = firstBuild, switches = 0 } = isManaged(app) ? app : {};
    if (switches === this.#history.length) {
      if (build !== this.#history.at(-1))
        this.counts[this.#history.includes(build) ? 'rollback of a build' : 'switch of builds']++;
      this.#history.push(build);
      for (const [address, other] of this.#machines) {
        other.isJoining ||= membership.members.every((member) => member.address !== address);
        if (other.isJoining) this.#store(other, build);
      }
    }
    if (switches > machine.switches && machine.isJoining && this.#history.some((id) => !machine.stored.has(id)))
      this.counts['join without an earlier build']++;
    // A node that has set its files aside starts over, too.
    if (switches < machine.switches) this.#join(machine);
    machine.switches = switches;
    const isMember = membership.members.some((member) => member.address === host && member.life === life);
    if (isMember && switches === this.#history.length - 1) machine.isJoining = false;
  }

  #newMachine(host: EndPoint): Machine {
    const machine: Machine = { record: new Deployment().record, stored: new Map(), isJoining: true, switches: 0 };
    this.#machines.set(host, machine);
    this.#join(machine);
    return machine;
  }

  #join(machine: Machine): void {
    machine.isJoining = true;
    this.#store(machine, this.#history.at(-1) as number);
  }

  /** Most rollouts finish before the next begins. */
  #nextRelease(): number {
    if (this.#random.chance(this.#release === this.#history.at(-1) ? 0.7 : 0.03))
      this.#release = this.#random.chance(0.5) ? (this.#history.at(-2) ?? firstBuild) : ++this.#newest;
    return this.#release;
  }

  #store({ stored }: Machine, id: number): void {
    stored.set(id, E.right(this.#build(id)));
  }

  #build(id: number): LoadedBuild {
    const reporting = (request: RequestDefinition): RequestDefinition => ({
      ...request,
      apply: (...args) => {
        this.#lastRun = id;
        return request.apply(...args);
      },
    });
    const copyOf = (service: Definition): Definition => ({
      ...service,
      requests: new Map([...service.requests].map(([tag, request]) => [tag, reporting(request)])),
      ...(service.previous && { previous: copyOf(service.previous) }),
    });
    return { id, latest: copyOf(definitionOf(this.#api)), isSloppy: false };
  }

  #checked(application: AnyApplication): AnyApplication {
    const apply: AnyApplication['apply'] = (app, operation, nowMs) => {
      const active = (isManaged(app) ? app.build : undefined) ?? firstBuild;
      this.#lastRun = active;
      const applied = application.apply(app, operation, nowMs);
      if (this.#lastRun === active) return applied;
      throw new BrokenContract(`build ${this.#lastRun} executed a request while build ${active} was active`);
    };
    return { ...application, apply };
  }
}

/** `cluster`, whose nodes change their build as they restart, if the run asks for that and has a service. */
export const withDeployments = (cluster: Cluster, { builds }: RsmSteering, random: Random): Cluster => {
  const { constants, tally } = cluster;
  const { api } = constants.app as { readonly api?: unknown };
  if (builds !== true || !isService(api)) return cluster;
  const deployments = new Deployments(api, random.fork());
  return {
    ...cluster,
    codeOf: (host) => {
      // A host keeps its frozen constants for the whole run, so they forward to the current process's application.
      let current = constants.app;
      const app = { ...current };
      for (const key of Object.keys(app)) Object.defineProperty(app, key, { get: () => Reflect.get(current, key) });
      return {
        constants: { ...constants, app },
        deploy: (isEmpty, userState) => {
          const [application, check] = deployments.start(host, isEmpty, userState);
          current = application;
          return check;
        },
      };
    },
    onProcess: (process) => {
      cluster.onProcess?.(process);
      process.steps.onStep(() => deployments.stepped(process.host, process.state()));
    },
    tally: {
      observe: (transition, isPartitioned) => tally?.observe(transition, isPartitioned),
      counts: () => ({ ...tally?.counts(), ...deployments.counts }),
    },
  };
};
