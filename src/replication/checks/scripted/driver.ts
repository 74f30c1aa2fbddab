/**
 * Drives a service's cluster on virtual time, one command after the other. The nodes are the simulator's: the real
 * start, WAL, host, judge and evaluator. After TigerBeetle's `replica_test.zig` and etcd/raft's `stabilize`.
 */
import type { SimulatedSystem } from '../../../checks/simulator/simulated-system.js';
import { Environment } from '../../../checks/simulator/users/environment.js';
import { Random } from '../../../platform/random.js';
import type { ServiceStatus } from '../../../refinement/service-control.js';
import { type AnyService, isRefusal, type Request } from '../../../services/api.js';
import { type Definition, definitionOf } from '../../../services/definition.js';
import { explainedRefusal, loggedLine } from '../../../services/logged-request.js';
import { bytesOf, textOf } from '../../../services/machine.js';
import { Readings, seededService } from '../../../services/readings.js';
import { violationUnder } from '../../../services/script.js';
import { holds } from '../../../spec/check.js';
import { clockLeapMsMin } from '../../../spec/clock-leap.js';
import { type EndPoint, endPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { serviceApplication } from '../../effects/application.js';
import { contentsOf, isStore, type Store } from '../../effects/store.js';
import type { EngineTypes } from '../../refinement/types.js';
import { firstTimer } from '../../service/timers.js';
import { ScriptedClient } from './client.js';
import { NodeCode } from './code.js';
import { World } from './world.js';

export interface DriverOptions {
  readonly ids: readonly string[];
  readonly seed: number;
  readonly parameters: Readonly<Record<string, number>>;
}

interface Member {
  readonly id: string;
  readonly address: EndPoint;
  readonly code: NodeCode;
}

/** The limit of every wait. */
const patienceMs = 30_000;

/** A cluster is stable if it stays so for this long, in which its nodes ask each other ten times. */
const quietMs = 200;

/** `advance` skips a longer wait, apart from so much time before its end. */
const unskippedMs = 300;

/** No service has this request, so the leader refuses it, and nothing changes. */
const probe = { reads: bytesOf('?') };

export class Driver {
  readonly #members: readonly Member[];
  readonly #world: World;
  readonly #client: ScriptedClient;
  /** The ID of a build is its position, from 1. */
  readonly #builds: Definition[];
  #deployments = 0;
  /** The newest store that a node has written, and the time of its last effect. */
  #newest: { readonly store: Store; readonly atMs: number } | undefined;

  private constructor(system: SimulatedSystem<EngineTypes>, first: Definition, ids: readonly string[], random: Random) {
    const readings = (): Readings => new Readings(random.int(0, 2 ** 40), this.#world.nowMs);
    this.#world = new World(system, random.fork());
    this.#builds = [first];
    this.#members = ids.map((id, i) => ({
      id,
      address: endPoint(`10.0.0.${i + 1}:7000`),
      code: new NodeCode(first, { id: 1, sinceMs: 0 }, readings),
    }));
    this.#client = new ScriptedClient(this.#world, this.#addresses(ids));
  }

  /** A cluster of `api` on the engine `system`, whose nodes have not started. */
  static async open(system: SimulatedSystem<EngineTypes>, api: AnyService, options: DriverOptions): Promise<Driver> {
    const { ids, seed, parameters } = options;
    const random = new Random(seed);
    const latest = seededService(definitionOf(api));
    const driver = new Driver(system, latest, ids, random.fork());
    const world = driver.#world;
    const nodes = driver.#members.map(({ id, address }) => ({ id, address }));
    // Each node replaces this application with its own copy of the service.
    const constants = system.definition.constants({ nodes, application: 'counter', parameters });
    if (E.isLeft(constants)) throw new RangeError(constants.left.join('; '));
    const application = serviceApplication(api, { id: 1, latest, isSloppy: false });
    for (const member of driver.#members)
      await world.add({
        me: member.address,
        hosts: driver.#addresses(ids),
        constants: { ...constants.right, app: member.code.runBy(application) },
        onTransition: ({ after }) => {
          driver.#observe(member.id, after.executor.machine.app);
          return holds;
        },
        onViolation: (_, violation) => {
          if (member.code.refusal === undefined) world.fail(member.id, violation);
        },
      });
    const environment = new Environment({
      codec: system.definition.refinement.codec,
      network: world.network,
      time: world.time,
      onSend: () => undefined,
      openDoor: (beside, client, listener) => world.node(beside).openDoor(client, listener),
    });
    await environment.openClient(driver.#client, random.fork());
    return driver;
  }

  leader(): string {
    this.stabilize();
    const leader = this.#members.find(({ address }) => address === this.#agreedLeader);
    if (leader === undefined) throw new Error('There is no leader, because no majority is running and connected.');
    return leader.id;
  }

  status(id: string): ServiceStatus {
    const status = this.#member(id).code.service?.status;
    if (status === undefined) throw new Error(`Node ${id} is not running in its cluster.`);
    return status;
  }

  start(ids: readonly string[]): void {
    const starting = ids.map((id) => this.#member(id)).filter(({ address }) => !this.#world.isRunning(address));
    for (const { address } of starting) this.#world.start(address);
    const hasExited = ({ address }: Member): boolean => this.#world.node(address).gate.crashed;
    const isOver = (member: Member): boolean =>
      member.code.service !== undefined || hasExited(member) || !this.#world.majority.includes(member.address);
    this.#world.run(patienceMs, () => starting.every(isOver));
    const refusals = starting.filter(hasExited).map(({ id, code: { refusal } }) => ({ id, refusal }));
    for (const { id } of refusals) this.end([id], 'kill');
    if (refusals[0] !== undefined) throw new Error(`Node ${refusals[0].id} cannot start: ${refusals[0].refusal}.`);
  }

  end(ids: readonly string[], how: 'kill' | 'stop' | 'wipe'): void {
    for (const { address, code } of ids.map((id) => this.#member(id))) {
      this.#world.end(address, how);
      code.processEnded();
    }
  }

  partition(ids: readonly string[]): void {
    this.#world.cutOff(this.#addresses(ids));
  }

  deploy(api: AnyService, ids: readonly string[]): void {
    const latest = seededService(definitionOf(api));
    const { name } = this.#builds[0] as Definition;
    if (latest.name !== name) throw new RangeError(`The cluster runs ${name}, so it cannot run ${latest.name}.`);
    if (!this.#builds.includes(latest)) this.#builds.push(latest);
    for (const { id, address, code } of ids.map((one) => this.#member(one))) {
      code.install(latest, { id: this.#builds.indexOf(latest) + 1, sinceMs: ++this.#deployments });
      if (!this.#world.isRunning(address)) continue;
      this.end([id], 'stop');
      this.start([id]);
      this.stabilize();
    }
  }

  /** The reply that a client with the code `api` gets. */
  ask(api: AnyService, request: Request): unknown {
    const service = definitionOf(api);
    const { tag } = request;
    const line = loggedLine(service, request);
    const declared = service.requests.get(tag);
    const bypassesLog = declared?.isRead === true && !declared.isTimed;
    const outcome = this.#client.request(bypassesLog ? { reads: bytesOf(line) } : bytesOf(line));
    if (outcome.tag === 'failed') throw new Error(`${tag} has no reply: ${outcome.error.message}`);
    const result = service.language.resultIn(tag, textOf(outcome.value));
    return isRefusal(result)
      ? { ...result, error: explainedRefusal(service, line, result.error) }
      : service.language.valueOf(tag, result);
  }

  advance(ms: number): void {
    if (!Number.isSafeInteger(ms) || ms < 0) throw new RangeError(`advance takes whole milliseconds, not ${ms}.`);
    const world = this.#world;
    const endMs = world.nowMs + ms;
    while (world.nowMs < endMs) {
      const untilTimerMs = world.majority.length === 0 ? Infinity : this.#nextDueMs - this.#serviceMs;
      // A node takes a longer jump of its clock for a reboot, and does not count it.
      const waitMs = Math.min(endMs - world.nowMs, Math.max(untilTimerMs, unskippedMs), clockLeapMsMin / 2);
      const skippedMs = waitMs > 2 * unskippedMs ? waitMs - unskippedMs : 0;
      world.skip(skippedMs);
      world.run(waitMs - skippedMs);
    }
    const dueMs = this.#serviceMs;
    if (world.majority.length > 0) world.run(patienceMs, () => this.#nextDueMs > dueMs);
  }

  stabilize(): void {
    const world = this.#world;
    const endMs = world.nowMs + patienceMs;
    let before: string | undefined;
    while (world.majority.length > 0) {
      // IronRSM elects a leader only for a request.
      const outcome = this.#client.request(probe);
      if (outcome.tag === 'failed') throw new Error(`No node serves requests: ${this.#outline}`);
      const outline = world.run(quietMs, () => this.#isCaughtUp) ? this.#outline : undefined;
      if (outline !== undefined && outline === before) return;
      if (world.nowMs > endMs) throw new Error(`The cluster does not become stable: ${this.#outline}`);
      before = outline;
      world.run(quietMs);
    }
  }

  #member(id: string): Member {
    const member = this.#members.find((one) => one.id === id);
    if (member !== undefined) return member;
    throw new RangeError(`There is no node "${id}": use ${this.#members.map((one) => one.id).join(', ')}.`);
  }

  #addresses(ids: readonly string[]): readonly EndPoint[] {
    return ids.map((id) => this.#member(id).address);
  }

  get #connected(): readonly Member[] {
    const { majority } = this.#world;
    return this.#members.filter(({ address }) => majority.includes(address));
  }

  get #agreedLeader(): EndPoint | undefined {
    const { majority } = this.#world;
    const leaders = new Set(majority.map((address) => this.#world.node(address).health?.leader?.address));
    return leaders.size === 1 ? majority.find((address) => leaders.has(address)) : undefined;
  }

  /** Whether the majority follows one leader, votes, and has executed the same effects. */
  get #isCaughtUp(): boolean {
    const members = this.#connected;
    const stamps = new Set(members.map(({ code: { store } }) => store && `${store.epoch}.${store.link}`));
    const votes = ({ address }: Member): boolean => {
      const { hasEntered, isFounding, health } = this.#world.node(address);
      return hasEntered && !isFounding && health?.members?.includes(address) === true;
    };
    return stamps.size === 1 && !stamps.has(undefined) && members.every(votes) && this.#agreedLeader !== undefined;
  }

  /** What must stay the same in a stable cluster. Timers may go on firing. */
  get #outline(): string {
    const outlineOf = ({ id, address, code }: Member): readonly [string, unknown] => {
      const { active, build, waitingFor, obstacle } = code.service?.status ?? {};
      return [id, { view: this.#world.node(address).health?.leader?.view, active, build, waitingFor, obstacle }];
    };
    return JSON.stringify(Object.fromEntries(this.#connected.map(outlineOf)));
  }

  /** The service's time. It may be a little behind the leader's. */
  get #serviceMs(): number {
    return this.#newest === undefined ? 0 : this.#newest.store.clock[0] + this.#world.nowMs - this.#newest.atMs;
  }

  get #nextDueMs(): number {
    return (this.#newest && firstTimer(this.#newest.store.timers)?.dueMs) ?? Infinity;
  }

  /** Checks the invariants on each new state. Those of an earlier version may be what the latest one fixes. */
  #observe(id: string, store: unknown): void {
    if (!isStore(store)) return;
    const newest = this.#newest;
    if (newest !== undefined && (store.epoch - newest.store.epoch || store.link - newest.store.link) <= 0) return;
    this.#newest = { store, atMs: newest?.store.clock[0] === store.clock[0] ? newest.atMs : this.#world.nowMs };
    const active = this.#builds[(store.code?.builds.at(-1) ?? 1) - 1];
    if (active?.version !== store.version) return;
    const violation = violationUnder(active, active, { state: contentsOf(store).state, reply: undefined });
    if (violation !== undefined) this.#world.fail(id, violation);
  }
}
