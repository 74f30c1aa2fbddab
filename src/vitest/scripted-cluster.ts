/** A service's cluster on virtual time, which a test drives through crashes, partitions, deployments and timers. */
import type { SimulatedSystem } from '../checks/simulator/simulated-system.js';
import type { scriptedEngines } from '../cluster/registry/systems.js';
import type { Driver } from '../replication/checks/scripted/driver.js';
import type { EngineTypes } from '../replication/refinement/types.js';
import { type InputOf, isService, type Refusal, type ServiceApi, type ServiceCalls } from '../services/api.js';

/** The options of `scriptedCluster`. */
export interface ScriptedClusterOptions {
  /** By default `ironrsm`. */
  readonly engine?: (typeof scriptedEngines)[number];
  /** From 1 to 7; by default 3. The nodes are named `a`, `b`, `c` and so on. */
  readonly nodes?: number;
  /** Decides the order of concurrent events, and the service's random values; by default 1. */
  readonly seed?: number;
  /** As in a cluster configuration. */
  readonly parameters?: Readonly<Record<string, number>>;
}

/**
 * A cluster, and a client of its service. Time passes only within a call. A call throws if a node reports a violation,
 * or if a state breaks an invariant. A method that takes nodes acts on all of them if it gets none.
 */
export interface ScriptedCluster<Calls extends ServiceCalls = ServiceCalls> {
  /** Sends a request, and returns its reply. Throws if none comes within ten seconds. */
  ask<K extends keyof Calls & string>(
    request: K,
    ...args: Record<never, never> extends InputOf<Calls[K]> ? [args?: InputOf<Calls[K]>] : [args: InputOf<Calls[K]>]
  ): Calls[K]['result'] | Refusal;
  /** Lets time pass, and waits for the timers that are then due. */
  advance(ms: number): void;
  /** Runs until the majority has a leader and has caught up, and any rollout has gone as far as it can. */
  stabilize(): void;
  /** Stabilizes, and returns the leader. Throws if there is no majority. */
  leader(): string;
  /** Ends processes at once. Their data directories remain. */
  kill(...nodes: readonly string[]): void;
  /** Ends processes, and deletes their data directories. The next `start` joins the cluster. */
  wipe(...nodes: readonly string[]): void;
  /** Starts the nodes that are down. Throws if one refuses to start, because its code does not fit its data. */
  start(...nodes: readonly string[]): void;
  /** Cuts these nodes off from the others, in the place of any earlier partition. The client still reaches all. */
  partition(node: string, ...others: readonly string[]): void;
  /** Ends the partition. */
  heal(): void;
  /**
   * Restarts the nodes with other code, one after the other. A node that is down gets it at its next start. Returns the
   * same cluster with a client of that code.
   */
  deploy<Next extends ServiceCalls>(api: ServiceApi<unknown, Next>, ...nodes: readonly string[]): ScriptedCluster<Next>;
  /** The service's versions on a running node, why that node's code cannot take over, and the failed timers. */
  status(node: string): { active: number; supported: number; obstacle: string | undefined; failedTimers: number };
}

const nodeNames = [...'abcdefg'];

const checked = <A>(api: A): A => {
  if (isService(api)) return api;
  throw new TypeError('A scripted cluster runs the result of service(). Import it from its module, and pass it.');
};

const clusterOf = <Calls extends ServiceCalls>(
  driver: Driver,
  all: readonly string[],
  api: ServiceApi<unknown, Calls>,
): ScriptedCluster<Calls> => {
  const orAll = (nodes: readonly string[]): readonly string[] => (nodes.length === 0 ? all : nodes);
  return {
    ask: (tag, ...[args]) => driver.ask(api, { ...(args as object | undefined), tag }) as Refusal,
    advance: (ms) => driver.advance(ms),
    stabilize: () => driver.stabilize(),
    leader: () => driver.leader(),
    kill: (...nodes) => driver.end(orAll(nodes), 'kill'),
    wipe: (...nodes) => driver.end(orAll(nodes), 'wipe'),
    start: (...nodes) => driver.start(orAll(nodes)),
    partition: (...nodes) => driver.partition(nodes),
    heal: () => driver.partition([]),
    deploy: (next, ...nodes) => {
      driver.deploy(checked(next), orAll(nodes));
      return clusterOf(driver, all, next);
    },
    status: (node) => {
      const { active, supported, obstacle, failedTimerCount = 0 } = driver.status(node);
      return { active, supported, obstacle, failedTimers: failedTimerCount };
    },
  };
};

/** Starts a new cluster of the service `api`, and stabilizes it. It holds no socket or file, so it needs no cleanup. */
export const scriptedCluster = async <Calls extends ServiceCalls>(
  api: ServiceApi<unknown, Calls>,
  { engine: given, nodes = 3, seed = 1, parameters = {} }: ScriptedClusterOptions = {},
): Promise<ScriptedCluster<Calls>> => {
  const { scriptedEngines: engines, systemNamed } = await import('../cluster/registry/systems.js');
  const engine = given ?? engines[0];
  if (!engines.includes(engine)) throw new RangeError(`"engine" must be ${engines.join(' or ')}, not "${engine}".`);
  if (!Number.isInteger(nodes) || nodes < 1 || nodes > nodeNames.length)
    throw new RangeError(`"nodes" must be a whole number from 1 to ${nodeNames.length}, not ${nodes}.`);
  const { Driver } = await import('../replication/checks/scripted/driver.js');
  const system = (await systemNamed(engine)) as unknown as { simulated(): Promise<SimulatedSystem<EngineTypes>> };
  const ids = nodeNames.slice(0, nodes);
  const driver = await Driver.open(await system.simulated(), checked(api), { ids, seed, parameters });
  driver.start(ids);
  driver.stabilize();
  return clusterOf(driver, ids, api);
};
